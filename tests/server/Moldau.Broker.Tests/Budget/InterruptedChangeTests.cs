using Moldau.Broker.Tests.Node;
using Moldau.Protocol;
using Moldau.Protocol.Messages;
using Moldau.Runtime;
using Moldau.Simulation.Disk;
using static Moldau.Broker.Tests.Budget.StateRequests;

namespace Moldau.Broker.Tests.Budget;

/// <summary>Tests allocations that fail in the middle of a change.</summary>
public sealed class InterruptedChangeTests
{
    private const int NodeFailed = 35;

    [Fact]
    public void An_append_that_runs_out_of_memory_after_its_write_stops_the_node_before_the_offset_is_assigned_again() =>
        SmallNode.Run(
            static async (world, lines) =>
            {
                await world.CreateTopicAsync("t");
                (RawClient first, RawClient second) = (await world.ConnectAsync(), await world.ConnectAsync());
                await first.WriteAsync("t", 0, Batches.Of(world.Now(), "before"));
                ErrorCode? behind = null;
                world.Node.Memory.State.Growing = _ => throw new OutOfMemoryException();
                Storage.PartitionLog log = world.Node.Services.Store.Find(new TopicPartition("t", 0))!;
                // The next append may get the lock at once, long before the node has stopped.
                await world.Machine.Process!.Scheduler.Start("append", () =>
                {
                    var context = new Storage.AppendContext(log.LatestEpoch, Protocol.Batches.AppendOrigin.Client, 9);
                    Assert.Throws<OutOfMemoryException>(() => log.AppendAsLeader(Batch(world, producer: 7, sequence: 0), context));
                    behind = log.AppendAsLeader(Batches.Of(world.Now(), "behind"), context).Error;
                    return Task.CompletedTask;
                });
                Assert.Equal(ErrorCode.KafkaStorageError, behind);
                Assert.Equal(NodeExit.Failed, await world.Node.Completion);
                Assert.Contains("has run out of memory", Assert.Single(lines.Of(NodeFailed)), StringComparison.Ordinal);
                Assert.Null(await second.ReadFrameAsync());

                await world.StartNodeAsync();
                RawClient client = await world.ConnectAsync();
                Assert.Equal(ErrorCode.None, await ProduceAsync(world, client, producer: 7));
                await client.WriteAsync("t", 0, Batches.Of(world.Now(), "after"));
                FetchResponse fetched = await client.AskAsync(Batches.Fetch("t", 0, 0), 12);
                Assert.Equal(["before", "7/0", "after"], Batches.Values(fetched.Responses[0].Partitions[0].Records));
            }
        );

    [Fact]
    public void A_shard_that_runs_out_of_memory_is_loaded_again_and_the_node_goes_on() =>
        SmallNode.Run(
            static async (world, lines) =>
            {
                await world.CreateTopicAsync("t", 2);
                RawClient client = await CoordinatorAsync(world);
                Assert.Equal([ErrorCode.None], await CommitAsync(client, "g", partitions: 1, offset: 5));
                StateMemory state = world.Node.Memory.State;
                long bytes = state.Groups.Bytes;
                state.Growing = _ =>
                {
                    state.Growing = null;
                    throw new OutOfMemoryException();
                };
                Assert.Equal(
                    [ErrorCode.NotCoordinator, ErrorCode.NotCoordinator],
                    await CommitAsync(client, "g", partitions: 2, offset: 6)
                );
                await world.PassAsync(1);
                Assert.Equal([5L], await OffsetsAsync(client, "g"));
                Assert.Equal(bytes, state.Groups.Bytes);
                Assert.Contains("which is loaded again", Assert.Single(lines.Of(SmallNode.OutOfMemory)), StringComparison.Ordinal);
                Assert.Equal([ErrorCode.None, ErrorCode.None], await CommitAsync(client, "g", partitions: 2, offset: 6));
                Assert.Null(world.Node.Failure);
            }
        );

    [Fact]
    public void A_request_that_runs_out_of_memory_outside_of_a_change_only_loses_its_connection() =>
        SmallNode.Run(
            static async (world, lines) =>
            {
                await world.CreateTopicAsync("t");
                RawClient client = await world.ConnectAsync();
                await client.WriteAsync("t", 0, Batches.Of(world.Now(), "a"));
                world.Machine.Disk.Faults.Rule = static operation =>
                    operation.Kind == DiskOperationKind.Read && operation.Path.Contains("t-0", StringComparison.Ordinal)
                        ? throw new OutOfMemoryException()
                        : null;
                await client.SendAsync(Batches.Fetch("t", 0, 0), 12);
                Assert.Null(await client.ReadFrameAsync());
                world.Machine.Disk.Faults.Clear();
                Assert.Contains("a request", Assert.Single(lines.Of(SmallNode.OutOfMemory)), StringComparison.Ordinal);
                await (await world.ConnectAsync()).WriteAsync("t", 0, Batches.Of(world.Now(), "b"));
            }
        );

    [Fact]
    public void A_start_that_runs_out_of_memory_says_what_holds_it_and_how_much_is_needed() =>
        SmallNode.Run(
            static async (world, _) =>
            {
                await world.CreateTopicAsync("t", 8);
                for (int partition = 0; partition < 8; partition++)
                    await LoadProducersAsync(world, partition, 8192);
                await world.StopNodeAsync();
                world.Machine.Disk.Faults.Rule = _ =>
                    world.Node.Memory.State.Producers.Bytes >= 8 << 20 ? throw new OutOfMemoryException() : null;
                NodeStartException refusal = await world.RefusedStartAsync(("moldau.memory.bytes", $"{32 << 20}"));
                Assert.Matches(@"\(producers: 1[2-9] MiB\)\. The node needs a heap of 8\d MiB", refusal.Message);

                world.Machine.Disk.Faults.Clear();
                world.Machine.Kill();
                await world.StartNodeAsync(("moldau.memory.bytes", $"{90 << 20}"));
                Assert.Equal(16 << 20, world.Node.Memory.State.Producers.Bytes);
                Assert.Equal(ErrorCode.None, await InitAsync(await world.ConnectAsync()));
            }
        );
}
