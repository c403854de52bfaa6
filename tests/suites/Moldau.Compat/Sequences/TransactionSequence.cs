using System.Text.Json.Nodes;
using Moldau.Compat.Oracle;
using Moldau.Protocol;

namespace Moldau.Compat.Sequences;

/// <summary>
/// Two transactional producers that write to one topic and commit offsets, at every version and with wrong epochs, repeated and missing
/// requests.
/// </summary>
internal sealed class TransactionSequence(Random random, string name)
{
    private const int Steps = 30;

    public IEnumerable<SequenceStep> Create()
    {
        yield return new SequenceStep(ApiKey.CreateTopics, _ => new JsonObject { ["topics"] = new JsonArray(Topic()) }) { Version = 5 };
        yield return SequenceStep.FindCoordinator(ofTransactions: true, Id(0), Id(1));
        yield return SequenceStep.FindCoordinator(ofTransactions: false, name);
        yield return End(0) with
        {
            IsTemporary = static answer => answer.ToJsonString().Contains("\"offset\":-1", StringComparison.Ordinal),
        };
        for (int i = 0; i < Steps; i++)
        {
            int producer = random.Next(2);
            SequenceStep[] next = random.Next(100) switch
            {
                < 14 => [Init(producer)],
                < 24 => [AddPartitions(producer)],
                < 54 => [Produce(producer) with { IsVerified = true }],
                < 60 => [AddOffsets(producer)],
                < 70 => [CommitOffsets(producer) with { IsVerified = true }],
                < 86 => [EndTransaction(producer), Describe(producer), End(0), End(1)],
                < 90 => [Describe(producer)],
                < 94 => [List()],
                _ => [End(0), End(1), FetchOffsets()],
            };
            foreach (SequenceStep step in next)
                yield return step;
        }

        yield return SequenceStep.DeleteTopic(name);
    }

    private string Id(int producer) => $"{name}-{producer}";

    private JsonObject Topic() =>
        new()
        {
            ["name"] = name,
            ["numPartitions"] = 2,
            ["replicationFactor"] = 1,
        };

    private int Slip() =>
        random.Next(20) switch
        {
            0 => 1,
            1 => -1,
            _ => 0,
        };

    private static long Producer(NodeMemory memory, int producer) => memory.Number($"id {producer}", 77_777);

    private static long Epoch(NodeMemory memory, int producer, int slip) => Math.Max(0, memory.Number($"epoch {producer}", 0) + slip);

    private SequenceStep Init(int producer)
    {
        (int slip, bool isContinuing) = (Slip(), random.Next(3) == 0);
        return new SequenceStep(ApiKey.InitProducerId, memory => isContinuing && memory[$"id {producer}"] is not null
                ? new JsonObject
                {
                    ["transactionalId"] = Id(producer),
                    ["transactionTimeoutMs"] = 60_000,
                    ["producerId"] = Producer(memory, producer),
                    ["producerEpoch"] = Epoch(memory, producer, slip),
                }
                : new JsonObject
                {
                    ["transactionalId"] = Id(producer),
                    ["transactionTimeoutMs"] = 60_000,
                }) { Follow = (memory, answer) => FollowProducer(memory, answer, producer) };
    }

    /// <summary>Takes the id and epoch with which the producer goes on. Its sequences begin again with a new epoch.</summary>
    private static void FollowProducer(NodeMemory memory, JsonNode answer, int producer)
    {
        if ((long)answer["errorCode"]! != 0 || answer["producerId"] is not { } id || (long)id < 0)
            return;
        if (memory.Number($"id {producer}", -1) != (long)id || memory.Number($"epoch {producer}", -1) != (long)answer["producerEpoch"]!)
            (memory[$"sequence {producer} 0"], memory[$"sequence {producer} 1"]) = (0, 0);
        (memory[$"id {producer}"], memory[$"epoch {producer}"]) = (id, answer["producerEpoch"]);
    }

    private SequenceStep AddPartitions(int producer)
    {
        (int slip, bool verifies, int partition) = (Slip(), random.Next(3) == 0, random.Next(2));
        return new SequenceStep(ApiKey.AddPartitionsToTxn, memory =>
        {
            JsonArray Topics() => new(new JsonObject { ["name"] = name, ["partitions"] = new JsonArray(partition) });
            return new JsonObject
            {
                ["transactions"] = new JsonArray(
                    new JsonObject
                    {
                        ["transactionalId"] = Id(producer),
                        ["producerId"] = Producer(memory, producer),
                        ["producerEpoch"] = Epoch(memory, producer, slip),
                        ["verifyOnly"] = verifies,
                        ["topics"] = Topics(),
                    }
                ),
                ["v3AndBelowTransactionalId"] = Id(producer),
                ["v3AndBelowProducerId"] = Producer(memory, producer),
                ["v3AndBelowProducerEpoch"] = Epoch(memory, producer, slip),
                ["v3AndBelowTopics"] = Topics(),
            };
        });
    }

    private SequenceStep Produce(int producer)
    {
        (int slip, int gap, int partition, int records) = (Slip(), random.Next(15) == 0 ? 1 : 0, random.Next(2), random.Next(1, 4));
        string sequence = $"sequence {producer} {partition}";
        return new SequenceStep(ApiKey.Produce, memory =>
        {
            var batch = new JsonObject
            {
                ["$records"] = records,
                ["producerId"] = Producer(memory, producer),
                ["epoch"] = Epoch(memory, producer, slip),
                ["sequence"] = memory.Number(sequence, 0) + gap,
                ["transactional"] = true,
            };
            return new JsonObject
            {
                ["transactionalId"] = Id(producer),
                ["acks"] = -1,
                ["timeoutMs"] = 10_000,
                ["topicData"] = new JsonArray(
                    new JsonObject
                    {
                        ["name"] = name,
                        ["partitionData"] = new JsonArray(
                            new JsonObject
                            {
                                ["index"] = partition,
                                ["records"] = CaseText.Fill(NodeMemory.Plain(batch), 0, new Dictionary<string, JsonNode?>()),
                            }
                        ),
                    }
                ),
            };
        })
        {
            // From 12 on the partition joins the transaction with the batch.
            Version = (short)random.Next(9, 13),
            Follow = (memory, answer) =>
            {
                if ((long)answer["responses"]![0]!["partitionResponses"]![0]!["errorCode"]! == 0)
                    memory[sequence] = memory.Number(sequence, 0) + gap + records;
            },
        };
    }

    private SequenceStep AddOffsets(int producer)
    {
        int slip = Slip();
        return new SequenceStep(ApiKey.AddOffsetsToTxn, memory => new JsonObject
        {
            ["transactionalId"] = Id(producer),
            ["producerId"] = Producer(memory, producer),
            ["producerEpoch"] = Epoch(memory, producer, slip),
            ["groupId"] = name,
        });
    }

    private SequenceStep CommitOffsets(int producer)
    {
        (int slip, int offset) = (Slip(), random.Next(100));
        return new SequenceStep(ApiKey.TxnOffsetCommit, memory => new JsonObject
        {
            ["transactionalId"] = Id(producer),
            ["groupId"] = name,
            ["producerId"] = Producer(memory, producer),
            ["producerEpoch"] = Epoch(memory, producer, slip),
            ["topics"] = memory.Offset(1, offset),
        });
    }

    private SequenceStep EndTransaction(int producer)
    {
        (int slip, bool commits) = (Slip(), random.Next(3) > 0);
        return new SequenceStep(ApiKey.EndTxn, memory => new JsonObject
        {
            ["transactionalId"] = Id(producer),
            ["producerId"] = Producer(memory, producer),
            ["producerEpoch"] = Epoch(memory, producer, slip),
            ["committed"] = commits,
        }) { Follow = (memory, answer) => FollowProducer(memory, answer, producer) };
    }

    /// <summary>Waits until the markers are written.</summary>
    private SequenceStep Describe(int producer) =>
        new(ApiKey.DescribeTransactions, _ => new JsonObject { ["transactionalIds"] = new JsonArray(Id(producer)) })
        {
            IsTemporary = static answer => answer.ToJsonString().Contains("\"transactionState\":\"Prepare", StringComparison.Ordinal),
        };

    private SequenceStep List() =>
        new(ApiKey.ListTransactions, _ => new JsonObject { ["transactionalIdPattern"] = $"{name}-.*" }) { Version = 2 };

    /// <summary>Asks for the end of the log, or for the last stable offset.</summary>
    private SequenceStep End(int isolation) => new(ApiKey.ListOffsets, _ => new JsonObject
        {
            ["replicaId"] = -1,
            ["isolationLevel"] = isolation,
            ["topics"] = new JsonArray(
                new JsonObject
                {
                    ["name"] = name,
                    ["partitions"] = new JsonArray(
                        new JsonObject { ["partitionIndex"] = 0, ["timestamp"] = -1 },
                        new JsonObject { ["partitionIndex"] = 1, ["timestamp"] = -1 }
                    ),
                }
            ),
        }) { Version = 6 };

    private SequenceStep FetchOffsets() =>
        new(ApiKey.OffsetFetch, _ => new JsonObject
        {
            ["groups"] = new JsonArray(
                new JsonObject
                {
                    ["groupId"] = name,
                    ["topics"] = new JsonArray(new JsonObject { ["name"] = "seq-a", ["partitionIndexes"] = new JsonArray(0, 1) }),
                }
            ),
        })
        {
            Version = 8,
        };
}
