using System.Text.Json.Nodes;
using Moldau.Compat.Oracle;
using Moldau.Protocol;

namespace Moldau.Compat.Sequences;

/// <summary>
/// Members of one share group that fetch the records of a partition and accept, release, reject or keep them; some with wrong epochs, or
/// records that they do not have.
/// </summary>
/// <param name="random">Decides the requests.</param>
/// <param name="group">The name of the group and of its topic.</param>
/// <param name="attempt">
/// How often the sequence was tried before. Each time it waits four times as long: records that are released are free once that is written.
/// </param>
internal sealed class ShareGroupSequence(Random random, string group, int attempt)
{
    private const int Steps = 35,
        Members = 3,
        GroupResource = 32,
        Renew = 4;

    private const string ResetKey = "share.auto.offset.reset";

    // How often a group rebalances before its partitions are ready depends on the time. Not every error has a text.
    private static readonly string[] Epochs = ["memberEpoch", "groupEpoch", "assignmentEpoch", "errorMessage"];

    private readonly int waitMs = 100 << (2 * attempt);

    private TimeSpan ReleaseTime => TimeSpan.FromMilliseconds(2 * waitMs);

    public IEnumerable<SequenceStep> Create()
    {
        yield return SequenceStep.FindCoordinator(ofTransactions: false, group);
        yield return CreateTopic();
        yield return DescribeEnd() with
        {
            IsTemporary = static answer => answer.ToJsonString().Contains("\"offset\":-1", StringComparison.Ordinal),
        };
        yield return BeginAtFirstRecord();
        yield return DescribeBeginning() with
        {
            IsTemporary = static answer => !answer.ToJsonString().Contains("earliest", StringComparison.Ordinal),
        };
        yield return Produce();
        yield return Heartbeat(0, isFirst: true) with
        {
            IsTemporary = static answer => !answer.ToJsonString().Contains("\"partitions\":[0]", StringComparison.Ordinal),
        };
        yield return Fetch(0, isFirst: true) with
        {
            IsTemporary = static answer => !answer.ToJsonString().Contains("firstOffset", StringComparison.Ordinal),
        };
        for (int i = 0; i < Steps; i++)
        {
            int member = random.Next(Members);
            yield return random.Next(100) switch
            {
                < 20 => Produce(),
                < 50 => Fetch(member),
                < 75 => Acknowledge(member),
                < 82 => Heartbeat(member),
                < 85 => Leave(member),
                < 88 => CloseSession(member) with { Aftermath = AfterClosing },
                < 94 => DescribeOffsets(),
                < 97 => AlterOffsets(),
                _ => Groups(ApiKey.ShareGroupDescribe, "groupIds") with { Masked = Epochs },
            };
        }

        for (int member = 0; member < Members; member++)
        {
            yield return CloseSession(member);
            // One wait for the records of all sessions.
            yield return member < Members - 1 ? Leave(member) : Leave(member) with { Aftermath = _ => ReleaseTime };
        }

        yield return AlterOffsets();
        yield return DescribeOffsets();
        yield return Groups(ApiKey.DeleteGroups, "groupsNames");
        yield return DescribeOffsets();
        yield return SequenceStep.DeleteTopic(group);
    }

    // The records of a session are released after the answer.
    private TimeSpan AfterClosing(JsonNode answer) => (long)answer["errorCode"]! == 0 ? ReleaseTime : TimeSpan.Zero;

    // Clients send a UUID.
    private static string Member(int index) => (char)('a' + index) + new string('A', 21);

    private SequenceStep CreateTopic() => new(ApiKey.CreateTopics, _ => new JsonObject
        {
            ["topics"] = new JsonArray(
                new JsonObject
                {
                    ["name"] = group,
                    ["numPartitions"] = 1,
                    ["replicationFactor"] = 1,
                }
            ),
        }) { Version = 7, Follow = static (memory, answer) => memory["topic"] = answer["topics"]![0]!["topicId"] };

    private SequenceStep BeginAtFirstRecord() => new(ApiKey.IncrementalAlterConfigs, _ => new JsonObject
        {
            ["resources"] = new JsonArray(
                new JsonObject
                {
                    ["resourceType"] = GroupResource,
                    ["resourceName"] = group,
                    ["configs"] = new JsonArray(new JsonObject { ["name"] = ResetKey, ["value"] = "earliest" }),
                }
            ),
        });

    // A broker learns of the setting after the controller has answered.
    private SequenceStep DescribeBeginning() => new(ApiKey.DescribeConfigs, _ => new JsonObject
        {
            ["resources"] = new JsonArray(
                new JsonObject
                {
                    ["resourceType"] = GroupResource,
                    ["resourceName"] = group,
                    ["configurationKeys"] = new JsonArray(ResetKey),
                }
            ),
        });

    private SequenceStep DescribeEnd() =>
        new(ApiKey.ListOffsets, _ => new JsonObject
        {
            ["replicaId"] = -1,
            ["topics"] = new JsonArray(
                new JsonObject
                {
                    ["name"] = group,
                    ["partitions"] = new JsonArray(new JsonObject { ["partitionIndex"] = 0, ["timestamp"] = -1 }),
                }
            ),
        })
        {
            Version = 6,
        };

    private SequenceStep Produce()
    {
        int records = random.Next(1, 6);
        return new SequenceStep(ApiKey.Produce, _ => new JsonObject
        {
            ["acks"] = -1,
            ["timeoutMs"] = 10_000,
            ["topicData"] = new JsonArray(
                new JsonObject
                {
                    ["name"] = group,
                    ["partitionData"] = new JsonArray(
                        new JsonObject
                        {
                            ["index"] = 0,
                            ["records"] = CaseText.Fill(
                                NodeMemory.Plain(new JsonObject { ["$records"] = records }),
                                0,
                                new Dictionary<string, JsonNode?>()
                            ),
                        }
                    ),
                }
            ),
        }) { Version = 9 };
    }

    private SequenceStep Heartbeat(int member, bool isFirst = false)
    {
        int slip = !isFirst && random.Next(12) == 0 ? 1 : 0;
        return new SequenceStep(ApiKey.ShareGroupHeartbeat, memory => new JsonObject
        {
            ["groupId"] = group,
            ["memberId"] = Member(member),
            ["memberEpoch"] = memory.Number($"epoch {member}", 0) + slip,
            ["subscribedTopicNames"] = memory.Number($"epoch {member}", 0) == 0 ? new JsonArray(group) : null,
        }) { Masked = Epochs, Follow = (memory, answer) => FollowEpoch(memory, answer, member) };
    }

    private static void FollowEpoch(NodeMemory memory, JsonNode answer, int member)
    {
        if ((long)answer["errorCode"]! == 0)
            memory[$"epoch {member}"] = answer["memberEpoch"];
    }

    private SequenceStep Leave(int member) => new(ApiKey.ShareGroupHeartbeat, _ => new JsonObject
        {
            ["groupId"] = group,
            ["memberId"] = Member(member),
            ["memberEpoch"] = -1,
        }) { Masked = Epochs, Follow = (memory, _) => memory[$"epoch {member}"] = 0 };

    private SequenceStep Fetch(int member, bool isFirst = false)
    {
        (int slip, int records, int mode, bool acknowledges) = (
            !isFirst && random.Next(12) == 0 ? 1 : 0,
            random.Next(1, 8),
            random.Next(2),
            !isFirst && random.Next(3) == 0
        );
        AcknowledgementDraft draft = DraftOf(member);
        return new SequenceStep(ApiKey.ShareFetch, memory =>
        {
            long session = memory.Number($"session {member}", 0) + slip;
            JsonArray? batches = acknowledges ? draft.Batches(memory) : null;
            return new JsonObject
            {
                ["groupId"] = group,
                ["memberId"] = Member(member),
                ["shareSessionEpoch"] = session,
                ["maxWaitMs"] = waitMs,
                ["minBytes"] = 1,
                // Without a strict limit, how far it is exceeded depends on the batches in memory.
                ["maxRecords"] = mode == 0 ? 500 : records,
                ["batchSize"] = mode == 0 ? 500 : records,
                ["shareAcquireMode"] = mode,
                ["topics"] = Partition(memory, batches ?? []),
            };
        })
        {
            Version = 2,
            Normalize = Normalized,
            Masked = ["errorMessage", "acknowledgeErrorMessage"],
            Follow = (memory, answer) => FollowFetch(memory, answer, member),
        };
    }

    // Apache Kafka gives the records of two batches in two ranges, if it has given a part of one before. When a session begins, it also
    // names partitions without records.
    private static JsonNode Normalized(JsonNode answer)
    {
        var topics = new JsonArray();
        foreach (JsonNode? topic in (JsonArray)answer["responses"]!)
        {
            JsonNode partition = topic!["partitions"]![0]!;
            NormalizeRefusal(partition, "acknowledgeErrorCode");
            partition["acquiredRecords"] = Joined((JsonArray)partition["acquiredRecords"]!);
            if (
                partition["acquiredRecords"] is JsonArray { Count: > 0 }
                || (long)partition["errorCode"]! != 0
                || (long)partition["acknowledgeErrorCode"]! != 0
            )
                topics.Add(topic.DeepClone());
        }

        answer["responses"] = topics;
        return answer;
    }

    // If nobody has the records, the error of Apache Kafka depends on which batches it has in memory.
    private static void NormalizeRefusal(JsonNode partition, string field)
    {
        if ((ErrorCode)(short)(long)partition[field]! is ErrorCode.InvalidRequest or ErrorCode.UnknownTopicOrPartition)
            partition[field] = (long)ErrorCode.InvalidRecordState;
    }

    private static JsonArray Joined(JsonArray ranges)
    {
        var joined = new JsonArray();
        foreach (JsonNode? range in ranges)
        {
            bool continues =
                joined.LastOrDefault() is { } last
                && (long)last["lastOffset"]! + 1 == (long)range!["firstOffset"]!
                && (long)last["deliveryCount"]! == (long)range["deliveryCount"]!;
            if (continues)
                joined[^1]!["lastOffset"] = range!["lastOffset"]!.DeepClone();
            else
                joined.Add(range!.DeepClone());
        }

        return joined;
    }

    private static void FollowFetch(NodeMemory memory, JsonNode answer, int member)
    {
        FollowSession(memory, answer, member);
        if (
            answer["responses"] is JsonArray and [{ } topic]
            && topic["partitions"]![0]!["acquiredRecords"] is JsonArray { Count: > 0 } acquired
        )
            memory[$"acquired {member}"] = acquired;
    }

    private static void FollowSession(NodeMemory memory, JsonNode answer, int member)
    {
        var error = (ErrorCode)(short)(long)answer["errorCode"]!;
        if (error == ErrorCode.None)
            memory[$"session {member}"] = memory.Number($"session {member}", 0) + 1;
        else if (error == ErrorCode.ShareSessionNotFound)
            memory[$"session {member}"] = 0;
    }

    private SequenceStep Acknowledge(int member)
    {
        int slip = random.Next(12) == 0 ? 1 : 0;
        AcknowledgementDraft draft = DraftOf(member);
        return new SequenceStep(ApiKey.ShareAcknowledge, memory => new JsonObject
        {
            ["groupId"] = group,
            ["memberId"] = Member(member),
            ["shareSessionEpoch"] = memory.Number($"session {member}", 0) + slip,
            ["isRenewAck"] = draft.Type == Renew,
            ["topics"] = Partition(memory, draft.Batches(memory)),
        })
        {
            Version = 2,
            Normalize = static answer =>
            {
                foreach (JsonNode? topic in (JsonArray)answer["responses"]!)
                    NormalizeRefusal(topic!["partitions"]![0]!, "errorCode");
                return answer;
            },
            Masked = ["errorMessage"],
            Follow = (memory, answer) => FollowSession(memory, answer, member),
        };
    }

    private SequenceStep CloseSession(int member) => new(ApiKey.ShareAcknowledge, _ => new JsonObject
        {
            ["groupId"] = group,
            ["memberId"] = Member(member),
            ["shareSessionEpoch"] = -1,
        }) { Masked = ["errorMessage"], Follow = (memory, _) => (memory[$"session {member}"], memory[$"acquired {member}"]) = (0, null) };

    private AcknowledgementDraft DraftOf(int member) => new(member, random.Next(1, Renew + 1), random.Next(8), random.Next(4) == 0);

    private static JsonArray Partition(NodeMemory memory, JsonArray acknowledgements) =>
        new(
            new JsonObject
            {
                ["topicId"] = memory["topic"],
                ["partitions"] = new JsonArray(new JsonObject { ["partitionIndex"] = 0, ["acknowledgementBatches"] = acknowledgements }),
            }
        );

    private SequenceStep DescribeOffsets() =>
        new(ApiKey.DescribeShareGroupOffsets, _ => new JsonObject
        {
            ["groups"] = new JsonArray(new JsonObject { ["groupId"] = group, ["topics"] = null }),
        })
        {
            // Apache Kafka writes the start that the group had before the last acknowledgement.
            Masked = ["startOffset"],
        };

    private SequenceStep AlterOffsets()
    {
        int offset = random.Next(10);
        return new SequenceStep(ApiKey.AlterShareGroupOffsets, _ => new JsonObject
        {
            ["groupId"] = group,
            ["topics"] = new JsonArray(
                new JsonObject
                {
                    ["topicName"] = group,
                    ["partitions"] = new JsonArray(new JsonObject { ["partitionIndex"] = 0, ["startOffset"] = offset }),
                }
            ),
        })
        {
            Masked = ["errorMessage"],
        };
    }

    private SequenceStep Groups(ApiKey api, string field) => new(api, _ => new JsonObject { [field] = new JsonArray(group) });

    /// <summary>Represents an acknowledgement of records that the member has acquired, or of records that nobody gave it.</summary>
    private sealed record AcknowledgementDraft(int Member, int Type, int Choice, bool IsSingle)
    {
        public JsonArray Batches(NodeMemory memory)
        {
            (long first, long last) = (Choice, Choice);
            if (memory[$"acquired {Member}"] is JsonArray { Count: > 0 } acquired)
            {
                JsonNode range = acquired[Choice % acquired.Count]!;
                (first, last) = ((long)range["firstOffset"]!, (long)range["lastOffset"]!);
            }

            return new JsonArray(
                new JsonObject
                {
                    ["firstOffset"] = first,
                    ["lastOffset"] = IsSingle ? first : last,
                    ["acknowledgeTypes"] = new JsonArray(Type),
                }
            );
        }
    }
}
