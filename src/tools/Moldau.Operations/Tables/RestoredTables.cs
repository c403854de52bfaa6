using System.Text;
using Moldau.Client;
using Moldau.ObjectStores;
using Moldau.Protocol;
using Moldau.Tables;
using Moldau.Tables.Definitions;
using Moldau.Tables.Lake;
using Moldau.Tables.Places;
using Moldau.Tables.Working;

namespace Moldau.Operations.Tables;

/// <summary>
/// Finds out for the plan of a take-over which tables continue, and makes the records with which workers decide the same.
/// </summary>
/// <param name="clusterId">The cluster that is replaced.</param>
/// <param name="findTopic">Returns the id of a restored topic with the ends of its partitions; null if it is not restored.</param>
internal sealed class RestoredTables(string clusterId, Func<string, (Uuid Id, long[] Ends)?> findTopic)
{
    private static readonly TimeSpan CheckTime = TimeSpan.FromMinutes(1);

    private readonly SortedDictionary<string, TableDefinition> tables = new(StringComparer.Ordinal);

    /// <summary>Gets the records to append to partition 0 of the status topic.</summary>
    public IEnumerable<(byte[] Key, byte[]? Value)> Records =>
        from topic in tables.Values.Select(static table => table.Topic).Distinct()
        let log = LogOf(topic)
        where log is not null
        select (log.Key, (byte[]?)log.ToBytes());

    /// <summary>Takes the next record of that partition.</summary>
    public void Read(byte[] key, byte[]? value)
    {
        if (TableLedger.NameOf(Encoding.UTF8.GetString(key)) is not { } name)
            return;
        try
        {
            if (value is not null && LedgerEntry.Parse(name, value).Table is { } table)
                tables[name] = table.Definition;
            else
                tables.Remove(name);
        }
        catch (InvalidDataException)
        {
            // Workers keep the previous entry too.
        }
    }

    /// <summary>Reads how far each table has got, and returns the notes of the plan. Changes nothing.</summary>
    /// <param name="unused">A client that is never connected.</param>
    /// <param name="options">The options of the workers; without them only tables in local folders can be read.</param>
    /// <param name="cancellation">Ends the reads.</param>
    public async Task<List<string>> CheckAsync(KafkaClient unused, TableWorkerOptions? options, CancellationToken cancellation)
    {
        using var patience = new CancellationTokenSource(CheckTime, unused.Scheduler.Time);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellation, patience.Token);
        List<string> notes = [],
            continuing = [];
        foreach (TableDefinition table in tables.Values)
        {
            string remedy = $"'moldau table resume {table.Name} --take-over'";
            try
            {
                if (FindObstacle(table, await LoadAsync(unused, options, table.Destination, ending.Token)) is { } obstacle)
                    notes.Add($"The table '{table.Name}' does not continue: {obstacle}. {remedy} goes on with the rows that it has.");
                else
                    continuing.Add(table.Name);
            }
            catch (Exception e)
                when (e is TableException or ObjectStoreException or InvalidDataException or IOException or OperationCanceledException
                    && !cancellation.IsCancellationRequested
                )
            {
                notes.Add(
                    $"The table '{table.Name}' continues unless it has records that are not restored; then it fails until {remedy}. It "
                        + "cannot be checked from here: "
                        + $"{(e is OperationCanceledException ? "its object store does not answer" : e.Message)}."
                );
            }
        }

        return continuing.Count == 0
            ? notes
            : [$"These tables continue once a worker runs: {Diagnosing.Phrases.List(continuing)}.", .. notes];
    }

    private static async Task<Checkpoint> LoadAsync(
        KafkaClient unused,
        TableWorkerOptions? options,
        string destination,
        CancellationToken cancellation
    )
    {
        options ??=
            Location.Find(destination) is { Scheme: "file" } folder && Path.GetDirectoryName("/" + folder.Path) is { } parent
                ? new TableWorkerOptions { Name = "restore", AllowedPlaces = [parent] }
                : throw new TableException(
                    TableFailure.NotAllowed,
                    "that needs the keys moldau.tables.* of a worker, in --config or --set"
                );
        using var context = new WorkerContext(unused, options) { IsReadOnly = true };
        return Checkpoint.Of(
            await context.OpenCatalog(destination).LoadAsync(cancellation)
                ?? throw new TableException(TableFailure.Table, $"there is no table at {destination}")
        );
    }

    private string? FindObstacle(TableDefinition table, Checkpoint checkpoint) =>
        LogOf(table.Topic) is not { } log || (checkpoint.TopicId ?? log.TopicId) != log.TopicId
            ? $"its topic '{table.Topic}' is not restored"
        : checkpoint.ClusterId is null ? null
        : checkpoint.ClusterId != clusterId ? $"the cluster {checkpoint.ClusterId} has written it last"
        : log.FindLack(checkpoint);

    private ReplacedLog? LogOf(string topic) => findTopic(topic) is var (id, ends) ? new ReplacedLog(clusterId, id.ToString(), ends) : null;
}
