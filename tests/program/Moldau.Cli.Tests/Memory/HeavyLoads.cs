using Moldau.Client.Admin;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;

namespace Moldau.Cli.Tests.Memory;

/// <summary>Puts loads on the first node that each would exhaust a small heap, or its cache. A call is one round, and can be repeated.</summary>
internal sealed class HeavyLoads(LimitedCluster cluster, CancellationToken cancellation)
{
    private const int Keys = 3_400_000,
        ColdPartitions = 64,
        PausedConsumers = 8,
        MinuteMs = 60_000;

    // The keys take three passes of the cleaner, on three nodes that share the machine with all other loads.
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    private readonly long beganMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
    private readonly Dictionary<string, Task> topics = [];
    private int compactions;

    /// <summary>Writes 3.4 million keys, and waits until the cleaner has got to the last one.</summary>
    public async Task CompactAsync()
    {
        await OnceAsync("keys", () =>
            cluster.CreateAsync(
                "keys",
                1,
                cancellation,
                ("cleanup.policy", "compact"),
                ("min.cleanable.dirty.ratio", "0.01"),
                ("segment.ms", $"{MinuteMs}")
            )
        );
        using RawConnection connection = await RawConnection.OpenAsync(cluster.Port, "keys", cancellation);
        // Segments roll by the timestamps of their records.
        long timeMs = beganMs + (4L * MinuteMs * (compactions++ - 100_000));
        long first = await WriteAsync(connection, "keys", 0, Keyed(timeMs, [Keys - 1]));
        foreach (int[] keys in Enumerable.Range(0, Keys).Chunk(50_000))
            await WriteAsync(connection, "keys", 0, Keyed(timeMs, keys));
        await WriteAsync(connection, "keys", 0, Keyed(timeMs + (2 * MinuteMs), [-1]));
        await UntilAsync("the keys are compacted", async () =>
        {
            FetchResponse response = await connection.AskAsync(FetchOf("keys", 1, first, 100), 12, cancellation);
            return response.Responses[0].Partitions[0].Records is { Length: > 0 } records
                && new RecordBatchHeader(records.Memory.Span).BaseOffset.Value > first;
        });
    }

    /// <summary>Lets 400 consumers with TLS fetch 8 MB each, and not read it for a time.</summary>
    public async Task LeaveUnreadAsync(TimeSpan time)
    {
        await OnceAsync("unread", () => FillAsync("unread", 1, 16, 500_000));
        await HoldAsync(time, 400, async number =>
        {
            RawConnection connection = await RawConnection.OpenAsync(
                cluster.EncryptedPort,
                $"unread-{number}",
                cancellation,
                isEncrypted: true
            );
            await connection.SendAsync(FetchOf("unread", 1, 0, 10_000_000), 12, cancellation);
            return connection;
        });
    }

    /// <summary>Lets 200 producers stop in the middle of a request of 2 MB, while another one writes as much.</summary>
    public async Task StallRequestsAsync(TimeSpan time)
    {
        await OnceAsync("stalled", () =>
            cluster.CreateAsync(
                "stalled",
                1,
                cancellation,
                ("max.message.bytes", "3000000"),
                ("retention.bytes", "1"),
                ("segment.bytes", "8000000")
            )
        );
        byte[] batch = Filled(CompressionType.None, 2, 1_000_000);
        using var held = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        await HoldAsync(
            time,
            200,
            async number =>
            {
                RawConnection connection = await RawConnection.OpenAsync(cluster.Port, "stalled", cancellation);
                // Not awaited: the node does not receive it while it has no memory.
                _ = connection.SendAsync(ProduceOf("stalled", 0, batch), 9, held.Token, bytesMax: 1_500_000);
                return connection;
            },
            async () =>
            {
                using RawConnection other = await RawConnection.OpenAsync(cluster.Port, "not-stalled", cancellation);
                await WriteAsync(other, "stalled", 0, batch);
            }
        );
        await held.CancelAsync();
    }

    /// <summary>Lets 12 producers write a gzip batch that inflates to 30 MB, all at once.</summary>
    public async Task InflateAsync()
    {
        await OnceAsync("inflating", () => cluster.CreateAsync("inflating", 1, cancellation));
        byte[] batch = Filled(CompressionType.Gzip, 30, 1_000_000);
        await Task.WhenAll(
            Enumerable
                .Range(0, 12)
                .Select(async number =>
                {
                    using RawConnection connection = await RawConnection.OpenAsync(cluster.Port, $"inflating-{number}", cancellation);
                    await WriteAsync(connection, "inflating", 0, batch);
                })
        );
    }

    /// <summary>Pauses eight consumers of 64 cold partitions, and then reads other cold records of each partition.</summary>
    public async Task PinCacheAsync(TimeSpan time)
    {
        await OnceAsync("cold", async () =>
        {
            await FillAsync(
                "cold",
                ColdPartitions,
                PausedConsumers + 2,
                100_000,
                ("remote.storage.enable", "true"),
                ("local.retention.bytes", "1"),
                ("internal.segment.bytes", "150000")
            );
            await UntilAsync("the segments have left the disk", async () =>
                (await cluster.OffsetsAsync("cold", ColdPartitions, OffsetSpec.EarliestLocal, cancellation)).All(static start =>
                    start > PausedConsumers
                )
            );
        });
        await HoldAsync(
            time,
            PausedConsumers,
            async offset =>
            {
                RawConnection connection = await RawConnection.OpenAsync(cluster.Port, $"paused-{offset}", cancellation);
                FetchRequest request = FetchOf("cold", ColdPartitions, offset, 1_000_000);
                // It waits for all partitions, and has got them from the store by then.
                request.MinBytes = int.MaxValue;
                await connection.SendAsync(request, 12, cancellation);
                await Task.Delay(TimeSpan.FromMilliseconds(200), cancellation);
                return connection;
            },
            ReadColdAsync
        );
    }

    private static byte[] Keyed(long timeMs, int[] keys)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions());
        foreach (int key in keys)
            builder.Append(timeMs, BitConverter.GetBytes(key), "v"u8.ToArray());
        return builder.BuildArray();
    }

    private static ProduceRequest ProduceOf(string topic, int partition, byte[] batch)
    {
        var request = new ProduceRequest { Acks = -1, TimeoutMs = MinuteMs };
        request.TopicData.Add().Name = topic;
        ProduceRequest.PartitionProduceData data = request.TopicData[0].PartitionData.Add();
        (data.Index, data.Records) = (partition, new RecordBytes(batch));
        return request;
    }

    private static FetchRequest FetchOf(string topic, int partitions, long offset, int partitionBytes, int first = 0)
    {
        var request = new FetchRequest
        {
            MaxWaitMs = 500,
            MinBytes = 1,
            MaxBytes = 50 << 20,
            SessionEpoch = -1,
        };
        request.Topics.Add().Topic = topic;
        for (int i = first; i < first + partitions; i++)
        {
            FetchRequest.FetchPartition asked = request.Topics[0].Partitions.Add();
            (asked.Partition, asked.FetchOffset, asked.PartitionMaxBytes) = (i, offset, partitionBytes);
        }

        return request;
    }

    private byte[] Filled(CompressionType codec, int records, int recordBytes)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions { Compression = codec });
        byte[] value = new byte[recordBytes];
        for (int i = 0; i < records; i++)
            builder.Append(beganMs, NullableBytes.Null, value);
        return builder.BuildArray();
    }

    private Task OnceAsync(string topic, Func<Task> create)
    {
        lock (topics)
            return topics.GetValueOrDefault(topic) ?? (topics[topic] = create());
    }

    private async Task FillAsync(string topic, int partitions, int batches, int batchBytes, params (string, string)[] configs)
    {
        await cluster.CreateAsync(topic, partitions, cancellation, configs);
        using RawConnection connection = await RawConnection.OpenAsync(cluster.Port, topic, cancellation);
        byte[] batch = Filled(CompressionType.None, 1, batchBytes);
        for (int i = 0; i < batches; i++)
        {
            ProduceRequest request = ProduceOf(topic, 0, batch);
            for (int partition = 1; partition < partitions; partition++)
            {
                ProduceRequest.PartitionProduceData data = request.TopicData[0].PartitionData.Add();
                (data.Index, data.Records) = (partition, new RecordBytes(batch));
            }

            ProduceResponse response = await connection.AskAsync(request, 9, cancellation);
            Assert.All(response.Responses[0].PartitionResponses, static answer =>
                Assert.Equal(ErrorCode.None, (ErrorCode)answer.ErrorCode)
            );
        }
    }

    // Returns the offset.
    private async Task<long> WriteAsync(RawConnection connection, string topic, int partition, byte[] batch)
    {
        ProduceResponse response = await connection.AskAsync(ProduceOf(topic, partition, batch), 9, cancellation);
        Assert.Equal(ErrorCode.None, (ErrorCode)response.Responses[0].PartitionResponses[0].ErrorCode);
        return response.Responses[0].PartitionResponses[0].BaseOffset;
    }

    private async Task ReadColdAsync()
    {
        using RawConnection connection = await RawConnection.OpenAsync(cluster.Port, "cold-reader", cancellation);
        for (int partition = 0, fetches = 0; partition < ColdPartitions; fetches++)
        {
            FetchResponse response = await connection.AskAsync(FetchOf("cold", 1, PausedConsumers, 1_000_000, partition), 12, cancellation);
            FetchResponse.PartitionData data = response.Responses[0].Partitions[0];
            Assert.Equal(ErrorCode.None, (ErrorCode)data.ErrorCode);
            partition += data.Records.Length > 0 ? 1 : 0;
            // An empty fetch takes half a second.
            Assert.True(fetches - partition < 60, "cold reads return nothing");
        }
    }

    private async Task HoldAsync(TimeSpan time, int count, Func<int, Task<RawConnection>> open, Func<Task>? meanwhile = null)
    {
        List<RawConnection> connections = [];
        try
        {
            for (int i = 0; i < count; i++)
                connections.Add(await open(i));
            await Task.WhenAll(Task.Delay(time, cancellation), meanwhile?.Invoke() ?? Task.CompletedTask);
        }
        finally
        {
            connections.ForEach(static connection => connection.Dispose());
        }
    }

    private async Task UntilAsync(string what, Func<Task<bool>> condition)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(500));
        for (long began = TimeProvider.System.GetTimestamp(); !await condition(); await pace.WaitForNextTickAsync(cancellation))
            Assert.True(TimeProvider.System.GetElapsedTime(began) < Patience, $"waited in vain until {what}");
    }
}
