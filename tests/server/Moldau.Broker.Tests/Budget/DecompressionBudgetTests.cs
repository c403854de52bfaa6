using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Batches;
using Moldau.Protocol.Compression;
using Moldau.Protocol.Messages;
using Moldau.Runtime;

namespace Moldau.Broker.Tests.Budget;

/// <summary>Tests batches that are large when decompressed. The node accepts up to 4 MiB.</summary>
public sealed class DecompressionBudgetTests
{
    [Theory]
    [InlineData(CompressionType.Gzip)]
    [InlineData(CompressionType.Snappy)]
    [InlineData(CompressionType.Lz4)]
    [InlineData(CompressionType.Zstd)]
    public void Twelve_producers_of_inflating_batches_take_turns_and_a_small_batch_passes_them(CompressionType codec) =>
        SmallNode.Run(
            async (world, lines) =>
            {
                await world.CreateTopicAsync("t");
                MemoryShare share = world.Node.Memory.Decompression;
                MemoryLease held = await share.TakeAsync(share.Limit);
                byte[] batch = Inflating(codec, world.Now(), megabytes: 2);
                Task[] producers = [.. Enumerable.Range(0, 12).Select(WriteAsync)];
                await world.PassAsync(1);
                Assert.Equal(12, share.Waiting);
                await (await world.ConnectAsync()).WriteAsync(
                    "t",
                    0,
                    Batches.Of(new RecordBatchOptions { Compression = codec }, world.Now(), "a")
                );

                held.Dispose();
                Assert.Equal((11, 8L << 20), (share.Waiting, share.Used));
                foreach (Task producer in producers)
                    await producer;
                Assert.Equal(1 + (12 * 2), world.Node.Services.Store.Find(new TopicPartition("t", 0))!.LogEndOffset.Value);
                Assert.Contains(lines.Of(SmallNode.Shortage), static line => line.Contains("decompression", StringComparison.Ordinal));

                async Task WriteAsync(int number) =>
                    await (await SmallNode.ClientAsync(world, $"{number}")).WriteAsync("t", 0, batch, $"{number}");
            }
        );

    [Fact]
    public void A_batch_that_the_heap_cannot_hold_is_refused_with_the_reason_and_the_others_keep_their_order() =>
        SmallNode.Run(
            static async (world, _) =>
            {
                await world.CreateTopicAsync("t");
                RawClient client = await world.ConnectAsync();
                await client.WriteAsync("t", 0, Batches.Of(world.Now(), "first"));
                ProduceRequest request = Batches.Produce("t", 0, Inflating(CompressionType.Gzip, world.Now(), megabytes: 2));
                Batches.Add(request, "t", 0, Inflating(CompressionType.Gzip, world.Now(), megabytes: 5));
                Batches.Add(request, "t", 0, Batches.Of(world.Now(), "last"));
                ProduceResponse.PartitionProduceResponse[] answers =
                [
                    .. (await client.AskAsync(request, 9)).Responses.Select(static topic => topic.PartitionResponses[0]),
                ];
                Assert.Equal(
                    [(ErrorCode.None, 1L), (ErrorCode.MessageTooLarge, -1L), (ErrorCode.None, 3L)],
                    answers.Select(static each => ((ErrorCode)each.ErrorCode, each.BaseOffset))
                );
                Assert.Contains($"{4 << 20} bytes that the memory of this node allows", answers[1].ErrorMessage, StringComparison.Ordinal);
            }
        );

    [Fact]
    public void A_search_by_timestamp_waits_for_memory_and_finds_its_record() =>
        SmallNode.Run(
            static async (world, _) =>
            {
                await world.CreateTopicAsync("t");
                RawClient client = await world.ConnectAsync();
                long now = world.Now();
                await client.WriteAsync("t", 0, Inflating(CompressionType.Zstd, now, megabytes: 3));
                var request = new ListOffsetsRequest { ReplicaId = -1 };
                request.Topics.Add().Name = "t";
                request.Topics[0].Partitions.Add().Timestamp = now + 2;
                MemoryLease held = await world.Node.Memory.Decompression.TakeAsync(1 << 30);
                int asked = await client.SendAsync(request, 7);
                Assert.True(await client.IsSilentForAsync(TimeSpan.FromSeconds(1)));
                held.Dispose();
                Assert.Equal(
                    2,
                    (await client.AnswerAsync<ListOffsetsResponse>(ApiKey.ListOffsets, 7, asked)).Topics[0].Partitions[0].Offset
                );
            }
        );

    /// <summary>Returns a batch with records of a megabyte, whose keys and timestamps count up.</summary>
    internal static byte[] Inflating(CompressionType codec, long timestampMs, int megabytes, int firstKey = 0)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions { Compression = codec });
        byte[] value = new byte[1_000_000];
        for (int i = 0; i < megabytes; i++)
            builder.Append(timestampMs + i, new byte[] { (byte)(firstKey + i) }, value);
        return builder.BuildArray();
    }
}
