using Microsoft.Extensions.Logging;
using Moldau.Broker.Partitions;
using Moldau.Broker.Quorum;
using Moldau.Protocol;
using Moldau.Runtime.Files;
using Moldau.Simulation;
using Moldau.Storage;

namespace Moldau.Broker.Tests.Directories;

/// <summary>Tests that the failure of a log directory is logged once, with the file and the remedy.</summary>
public sealed class DirectoryMessageTests
{
    [Theory]
    [InlineData("/one,/two", 1)]
    [InlineData("/two", 0)]
    public void A_failed_write_causes_one_message_with_the_file_and_the_remedy(string directories, int ownLines)
    {
        using var world = new SimulatedWorld(1);
        SimulatedHost host = world.AddHost("node");
        var lines = new Lines();
        var fatal = new List<Exception>();
        world.Run(async () =>
        {
            SimulatedProcess process = host.Start();
            LogStore store = await LogStore.OpenAsync(
                new LogStoreOptions { Directories = directories.Split(',') },
                process.Files,
                process.Scheduler,
                lines
            );
            store.Listener = new LogEvents(new PartitionTable(), RaftNode.Partition, fatal.Add, lines) { Store = store };
            PartitionLog log = store.Create(new TopicPartition("orders", 0), new Uuid(1, 1), LogConfig.Default);
            host.Disk.Faults.FailWrite(failure: DiskFailure.Io, pathContains: "orders-0");
            Assert.Equal(ErrorCode.KafkaStorageError, log.AppendAsFollower(Batch()).Error);
            await store.CloseAsync(clean: false);
        });

        Assert.Equal(ownLines, lines.Warnings.Count);
        string message = ownLines == 1 ? lines.Warnings[0] : Assert.Single(fatal).Message;
        Assert.Contains("orders-0/00000000000000000000.log", message, StringComparison.Ordinal);
        Assert.Contains("restart the node", message, StringComparison.Ordinal);
        Assert.DoesNotContain("metadata", message, StringComparison.Ordinal);
    }

    private static byte[] Batch()
    {
        using var builder = new Moldau.Protocol.Batches.RecordBatchBuilder(new Moldau.Protocol.Batches.RecordBatchOptions());
        builder.Append(5, null, "a"u8.ToArray());
        return builder.BuildArray();
    }

    private sealed class Lines : ILogger
    {
        public List<string> Warnings { get; } = [];

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (!IsEnabled(logLevel))
                return;
            Assert.Null(exception);
            Warnings.Add(formatter(state, exception));
        }
    }
}
