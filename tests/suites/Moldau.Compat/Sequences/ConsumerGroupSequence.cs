using System.Text;
using System.Text.Json.Nodes;
using Moldau.Protocol;

namespace Moldau.Compat.Sequences;

/// <summary>
/// Members of one group that join, send heartbeats, commit and leave, with the consumer protocol and one with the classic protocol; some with
/// wrong epochs, ids or partitions.
/// </summary>
internal sealed class ConsumerGroupSequence(Random random, string group)
{
    private const int Steps = 30,
        Members = 4,
        Static = 3;
    private static readonly string[][] Subscriptions =
    [
        ["seq-a"],
        ["seq-b"],
        ["seq-a", "seq-b"],
        ["seq-a", "missing"],
    ];

    public IEnumerable<SequenceStep> Create()
    {
        yield return SequenceStep.FindCoordinator(ofTransactions: false, group);
        for (int i = 0; i < Steps; i++)
        {
            yield return random.Next(100) switch
            {
                < 2 => TakeInstance(),
                < 60 => Heartbeat(random.Next(Members)),
                < 66 => Leave(random.Next(Members)),
                < 74 => Commit(random.Next(Members)),
                < 80 => Fetch(random.Next(Members)),
                < 87 => new SequenceStep(ApiKey.ConsumerGroupDescribe, _ => new JsonObject { ["groupIds"] = new JsonArray(group) }),
                < 90 => ClassicJoin(),
                < 94 => ClassicSync(),
                < 97 => ClassicHeartbeat(),
                < 98 => new SequenceStep(ApiKey.DeleteGroups, _ => new JsonObject { ["groupsNames"] = new JsonArray(group) }),
                _ => new SequenceStep(ApiKey.DescribeGroups, _ => new JsonObject { ["groups"] = new JsonArray(group) }),
            };
        }
    }

    // Behind the ids that nodes draw, because the assignors go by the order of the ids.
    private static string Member(NodeMemory memory, int index) => $"~{index}-{memory.Number($"life {index}", 0)}";

    private static string? Instance(int index) => index == Static ? "instance" : null;

    /// <summary>Returns what is added to the epoch of a member: mostly nothing.</summary>
    private int Slip() =>
        random.Next(20) switch
        {
            0 => 1,
            1 => -1,
            _ => 0,
        };

    private SequenceStep Heartbeat(int member)
    {
        int slip = Slip(),
            owned = random.Next(10);
        bool isRejoining = random.Next(15) == 0;
        string[] topics = Subscriptions[random.Next(Subscriptions.Length)];
        bool changes = random.Next(8) == 0;
        string? preferred = random.Next(6) switch
        {
            0 => "unknown",
            < 3 => "range",
            _ => null,
        };
        return new SequenceStep(ApiKey.ConsumerGroupHeartbeat, memory =>
        {
            long epoch = memory.Number($"epoch {member}", 0);
            // Moldau accepts a static member that joins again with its own id.
            epoch =
                member == Static && epoch > 0 ? Math.Max(1, epoch + slip)
                : isRejoining ? 0
                : Math.Max(0, epoch + slip);
            var body = new JsonObject
            {
                ["groupId"] = group,
                ["memberId"] = Member(memory, member),
                ["memberEpoch"] = epoch,
                ["instanceId"] = Instance(member),
            };
            if (epoch == 0 || changes)
            {
                body["rebalanceTimeoutMs"] = 60_000;
                body["subscribedTopicNames"] = new JsonArray([.. topics.Select(topic => (JsonNode)topic)]);
                body["serverAssignor"] = preferred;
            }

            body["topicPartitions"] =
                epoch == 0 || owned == 0 ? new JsonArray()
                : owned < 3 ? null
                : memory[$"assigned {member}"] ?? new JsonArray();
            return body;
        }) { Follow = (memory, answer) => FollowHeartbeat(memory, answer, member) };
    }

    private static void FollowHeartbeat(NodeMemory memory, JsonNode answer, int member)
    {
        var error = (ErrorCode)(short)(long)answer["errorCode"]!;
        if (error == ErrorCode.None)
        {
            memory[$"epoch {member}"] = answer["memberEpoch"];
            if (answer["assignment"] is JsonObject assignment)
                memory[$"assigned {member}"] = assignment["topicPartitions"];
        }
        else if (
            error is ErrorCode.UnknownMemberId or ErrorCode.GroupIdNotFound
            || (error == ErrorCode.FencedMemberEpoch && member != Static)
        )
        {
            memory[$"epoch {member}"] = 0;
            memory[$"assigned {member}"] = null;
        }
    }

    private SequenceStep Leave(int member)
    {
        int epoch = Instance(member) is not null && random.Next(2) == 0 ? -2 : -1;
        return new SequenceStep(ApiKey.ConsumerGroupHeartbeat, memory => new JsonObject
        {
            ["groupId"] = group,
            ["memberId"] = Member(memory, member),
            ["memberEpoch"] = epoch,
            ["instanceId"] = Instance(member),
        })
        {
            Follow = (memory, _) =>
            {
                (memory[$"epoch {member}"], memory[$"assigned {member}"]) = (0, null);
                memory[$"life {member}"] = memory.Number($"life {member}", 0) + 1;
            },
        };
    }

    /// <summary>Another process takes the name of the static member, which only a free one allows.</summary>
    private SequenceStep TakeInstance() => new(ApiKey.ConsumerGroupHeartbeat, memory => new JsonObject
        {
            ["groupId"] = group,
            ["memberId"] = $"~other-{memory.Number("others", 0)}",
            ["memberEpoch"] = 0,
            ["instanceId"] = Instance(Static),
            ["rebalanceTimeoutMs"] = 60_000,
            ["subscribedTopicNames"] = new JsonArray("seq-b"),
            ["topicPartitions"] = new JsonArray(),
        }) { Follow = static (memory, _) => memory["others"] = memory.Number("others", 0) + 1 };

    private SequenceStep Commit(int member)
    {
        (int slip, int partition, int offset, bool isAnonymous) = (Slip(), random.Next(3), random.Next(100), random.Next(6) == 0);
        return new SequenceStep(ApiKey.OffsetCommit, memory => new JsonObject
        {
            ["groupId"] = group,
            ["memberId"] = isAnonymous ? "" : Member(memory, member),
            ["generationIdOrMemberEpoch"] = isAnonymous ? -1 : memory.Number($"epoch {member}", 0) + slip,
            ["topics"] = memory.Offset(partition, offset),
        });
    }

    private SequenceStep Fetch(int member)
    {
        (int slip, bool isMember) = (Slip(), random.Next(2) == 0);
        return new SequenceStep(ApiKey.OffsetFetch, memory =>
        {
            JsonArray Topics() =>
                new(
                    new JsonObject
                    {
                        ["name"] = "seq-a",
                        ["topicId"] = memory.TopicIds["seq-a"],
                        ["partitionIndexes"] = new JsonArray(0, 1, 2, 7),
                    }
                );
            return new JsonObject
            {
                ["groupId"] = group,
                ["topics"] = WithoutIds(Topics()),
                ["groups"] = new JsonArray(
                    new JsonObject
                    {
                        ["groupId"] = group,
                        ["memberId"] = isMember ? Member(memory, member) : null,
                        ["memberEpoch"] = isMember ? memory.Number($"epoch {member}", 0) + slip : -1,
                        ["topics"] = Topics(),
                    }
                ),
            };
        });
    }

    private static JsonArray WithoutIds(JsonArray topics)
    {
        foreach (JsonNode? topic in topics)
            ((JsonObject)topic!).Remove("topicId");
        return topics;
    }

    private SequenceStep ClassicJoin() =>
        new(ApiKey.JoinGroup, memory => new JsonObject
        {
            ["groupId"] = group,
            ["memberId"] = memory["classic id"] ?? "",
            ["sessionTimeoutMs"] = 30_000,
            ["rebalanceTimeoutMs"] = 60_000,
            ["protocolType"] = "consumer",
            ["protocols"] = new JsonArray(
                new JsonObject { ["name"] = "range", ["metadata"] = Convert.ToBase64String(Subscription("seq-a")) }
            ),
        })
        {
            Follow = static (memory, answer) =>
            {
                if ((ErrorCode)(short)(long)answer["errorCode"]! is ErrorCode.None or ErrorCode.MemberIdRequired)
                {
                    (memory["classic id"], memory["generation"]) = (answer["memberId"], answer["generationId"]);
                    memory.Drawn.Add((string)answer["memberId"]!);
                }
                else
                    memory["classic id"] = null;
            },
        };

    private SequenceStep ClassicSync() => new(ApiKey.SyncGroup, memory => new JsonObject
        {
            ["groupId"] = group,
            ["memberId"] = memory["classic id"] ?? "",
            ["generationId"] = memory.Number("generation", 1),
            ["protocolType"] = "consumer",
            ["protocolName"] = "range",
            ["assignments"] = new JsonArray(
                new JsonObject
                {
                    ["memberId"] = memory["classic id"] ?? "",
                    ["assignment"] = Convert.ToBase64String(Assignment("seq-a", 3)),
                }
            ),
        });

    private SequenceStep ClassicHeartbeat() => new(ApiKey.Heartbeat, memory => new JsonObject
        {
            ["groupId"] = group,
            ["memberId"] = memory["classic id"] ?? "",
            ["generationId"] = memory.Number("generation", 1),
        });

    /// <summary>Returns a subscription of the classic protocol, version 0.</summary>
    private static byte[] Subscription(string topic) => [0, 0, 0, 0, 0, 1, .. Text(topic), 255, 255, 255, 255];

    private static byte[] Assignment(string topic, int partitions) =>
        [
            0,
            0,
            0,
            0,
            0,
            1,
            .. Text(topic),
            0,
            0,
            0,
            (byte)partitions,
            .. Enumerable.Range(0, partitions).SelectMany(number => (byte[])[0, 0, 0, (byte)number]),
            255,
            255,
            255,
            255,
        ];

    private static byte[] Text(string text) => [0, (byte)text.Length, .. Encoding.UTF8.GetBytes(text)];
}
