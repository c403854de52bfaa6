#!/bin/sh
# Fails if it runs a second time for a volume.
mkdir /bitnami/kafka/prepared
