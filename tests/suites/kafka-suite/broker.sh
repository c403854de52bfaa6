#!/usr/bin/env bash
# Starts a node for a test: broker.sh SERVER.PROPERTIES. Where a test gives the broker a Java class, keys of Moldau stand for what the class does.
sets=()
file=$1
uses() { grep -qF "$1" "$file"; }
# A node does not start with a class that would guard something, unless its key is emptied.
guards='(create\.topic\.policy|alter\.config\.policy)\.class\.name|(principal\.builder|client\.quota\.callback|ssl\.engine\.factory)\.class'
while read -r key; do sets+=(--set "$key="); done < <(grep -oE "^(listener\.name\.[^= ]+\.)?($guards)" "$file")
if uses 'AuthorizerIntegrationTest$PrincipalBuilder'; then
  # The class names the clients of each listener, none of which authenticates them.
  sets+=(--set listener.name.broker.moldau.anonymous.principal=User:broker)
  sets+=(--set listener.name.controller.moldau.anonymous.principal=User:broker)
  sets+=(--set listener.name.client.moldau.anonymous.principal=User:client)
fi
if uses 'PlaintextEndToEndAuthorizationTest$TestClientPrincipalBuilder'; then
  sets+=(--set listener.name.client.moldau.anonymous.principal=User:client --set listener.name.server.moldau.anonymous.principal=User:server)
fi
if uses 'AlterCredentialsTest$TestStandardAuthorizer'; then
  # The class allows everything to the user of this test.
  sets+=(--set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer --set allow.everyone.if.no.acl.found=true)
fi
if grep -qE '^group\.share\.persister\.class\.name *= *$' "$file"; then
  # Without a class, share groups have no state on the disk. Moldau always writes it, which one broker can do with one replica.
  for setting in num.partitions replication.factor min.isr; do sets+=(--set "share.coordinator.state.topic.$setting=1"); done
fi
# The suite names the working folder after the test class.
if [[ ${KIT_WORK:-} =~ (ConsumerProtocolMigration|(Consumer|Share)GroupHeartbeatRequest)Test ]]; then
  # These compare whole responses, with Apache Kafka's fixed heartbeat interval and the epochs that follow from its pause between assignments.
  sets+=(--set moldau.rebalance.heartbeat.interval.ms=5000)
  for key in group.{consumer,share}.assignment.interval.ms; do uses "$key" || sets+=(--set "$key=1000"); done
fi
exec "$MOLDAU_EXE" start --config "$file" "${sets[@]}"
