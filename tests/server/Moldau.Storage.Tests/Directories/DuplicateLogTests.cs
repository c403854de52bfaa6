using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Protocol;
using Moldau.Simulation;

namespace Moldau.Storage.Tests.Directories;

/// <summary>Tests logs of one partition in two directories.</summary>
public sealed class DuplicateLogTests
{
    private static readonly TopicPartition Partition = new("t", 0);

    [Theory]
    [InlineData("/one", "/two")]
    [InlineData("/two", "/one")]
    public void An_empty_log_is_replaced_by_the_copy_in_another_directory(string unused, string used) =>
        Run(
            async (host, open) =>
            {
                await CreateAsync(unused, isUsed: false);
                await CreateAsync(used, isUsed: true);
                LogStore store = await open(["/one", "/two"]);
                PartitionLog log = store.Find(Partition)!;
                Assert.Equal((used, 1), (log.Directory.Path, log.LogEndOffset.Value));
                Assert.DoesNotContain("t-0", host.Disk.ListDirectories(unused));
                await store.CloseAsync(clean: true);

                async Task CreateAsync(string directory, bool isUsed)
                {
                    LogStore alone = await open([directory]);
                    PartitionLog created = alone.Create(Partition, new Uuid(1, 1), LogConfig.Default);
                    if (isUsed)
                        created.AppendAsLeader(TestBatch.Of(1, "a"), new AppendContext((LeaderEpoch)1));
                    await alone.CloseAsync(clean: true);
                }
            }
        );

    [Fact]
    public void Two_logs_with_records_are_refused() =>
        Run(
            async (_, open) =>
            {
                foreach (string directory in (string[])["/one", "/two"])
                {
                    LogStore alone = await open([directory]);
                    alone
                        .Create(Partition, new Uuid(1, 1), LogConfig.Default)
                        .AppendAsLeader(TestBatch.Of(1, "a"), new AppendContext((LeaderEpoch)1));
                    await alone.CloseAsync(clean: true);
                }

                await Assert.ThrowsAsync<DuplicateLogException>(() => open(["/one", "/two"]));
            }
        );

    private static void Run(Func<SimulatedHost, Func<IReadOnlyList<string>, Task<LogStore>>, Task> scenario)
    {
        using var world = new SimulatedWorld(1);
        SimulatedHost host = world.AddHost("node");
        world.Run(() =>
        {
            SimulatedProcess process = host.Start();
            return scenario(host, directories =>
                LogStore.OpenAsync(
                    new LogStoreOptions { Directories = directories, FlushPolicy = FlushPolicy.Fsync },
                    process.Files,
                    process.Scheduler,
                    NullLogger.Instance
                )
            );
        });
    }
}
