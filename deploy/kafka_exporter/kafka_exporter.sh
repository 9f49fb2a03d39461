#!/bin/sh
# The image's /bin/kafka_exporter. The program takes its defaults from the name of this link to main.js.
exec /nodejs/bin/node /app/dist/kafka_exporter "$@"
