using Moldau.Broker.Recovery.Refills;
using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Hosting.Services.Tables;
using Moldau.Metadata.Configuration;
using Moldau.Operations.Tables;
using Moldau.Protocol;
using Moldau.Restore;
using Moldau.Starting.Tables;
using Moldau.Tiering.Backups;

namespace Moldau.Commands.Stores;

/// <summary>Lets the tables of a replaced cluster continue where the restored logs cover them.</summary>
internal sealed class TableTakeOver(RestoredTables tables) : ILogSupplement
{
    /// <summary>Adds the records for the workers to a restore, and returns the notes of its plan.</summary>
    /// <param name="restore">The planned restore.</param>
    /// <param name="values">The configuration, which may tell how workers reach the tables.</param>
    /// <param name="clock">The clock.</param>
    /// <param name="cancellation">Ends the reads.</param>
    public static async Task<List<string>> PlanAsync(
        ClusterRestore restore,
        ConfigValues values,
        TimeProvider clock,
        CancellationToken cancellation
    )
    {
        if (restore.Find(ServiceTopics.TableStatus) is not { } statuses)
            return [];
        var tables = new RestoredTables(restore.Plan.ClusterId, name =>
            restore.Find(name) is { } topic ? (topic.Topic.Id, [.. topic.Logs.Select(static log => log.StableEnd)]) : null
        );
        try
        {
            await restore.ReadAsync(statuses.Logs[0], tables.Read, cancellation);
        }
        catch (BackupException failure)
        {
            return [$"Each table fails until it is resumed with --take-over, because {failure.Message}."];
        }

        restore.Supplements[new TopicPartition(ServiceTopics.TableStatus, 0)] = new TableTakeOver(tables);
        await using KafkaClient unused = KafkaClient.Create(ClientOptions.For("cluster.invalid:9092"), clock);
        return await tables.CheckAsync(
            unused,
            TableOptions.Find(values) is { } options ? TableService.ReaderOptions(options, clock) : null,
            cancellation
        );
    }

    /// <inheritdoc/>
    public void Read(byte[] key, byte[]? value)
    {
        // The plan has read them.
    }

    /// <inheritdoc/>
    public IEnumerable<(byte[] Key, byte[]? Value)> Complete() => tables.Records;
}
