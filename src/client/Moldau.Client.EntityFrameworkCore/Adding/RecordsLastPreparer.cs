using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Update;
using Microsoft.EntityFrameworkCore.Update.Internal;
using Moldau.Client.EntityFrameworkCore.Tables;

namespace Moldau.Client.EntityFrameworkCore.Adding;

/// <summary>
/// Moves the inserts of records to the end of a <c>SaveChanges</c>, which EF Core sorts by table name. A record then gets its id while the
/// transaction holds the locks of the application's rows, so that the records of a row are in the order of its changes.
/// </summary>
[SuppressMessage("Usage", "EF1001", Justification = "The public comparer of commands sorts only within one level of their dependencies.")]
internal sealed class RecordsLastPreparer(CommandBatchPreparerDependencies dependencies, ICurrentDbContext current)
    : CommandBatchPreparer(dependencies)
{
    public override IEnumerable<ModificationCommandBatch> BatchCommands(IList<IUpdateEntry> entries, IUpdateAdapter updateAdapter) =>
        base.BatchCommands(PendingRecords.Find(current.Context)?.Commit?.Unwritten(entries) ?? entries, updateAdapter);

    public override IReadOnlyList<List<IReadOnlyModificationCommand>> TopologicalSort(IEnumerable<IReadOnlyModificationCommand> commands)
    {
        IReadOnlyList<List<IReadOnlyModificationCommand>> sorted = base.TopologicalSort(commands);
        if (PendingRecords.Find(current.Context) is not { } pending)
            return sorted;
        List<IReadOnlyModificationCommand> records = [.. sorted.SelectMany(static set => set).Where(IsRecord)];
        pending.OnWriting(hasRecords: records.Count > 0);
        foreach (List<IReadOnlyModificationCommand> set in sorted)
            set.RemoveAll(IsRecord);

        // SQL Server inserts the rows of a set with one MERGE, which assigns identities in any order. So a set has each key only once.
        bool merges = Database.IsSqlServer(current.Context);
        List<List<IReadOnlyModificationCommand>> sets = [.. sorted];
        HashSet<long> keys = [];
        foreach (IReadOnlyModificationCommand record in records)
        {
            if (merges && record.Entries[0].ToEntityEntry().Entity is KafkaOutboxRecord { KeyHash: { } key } && !keys.Add(key))
            {
                sets.Add([]);
                keys = [key];
            }

            sets[^1].Add(record);
        }

        return sets.FindAll(static set => set.Count > 0);
    }

    // A record to which a foreign key of the application refers has to keep its place.
    private static bool IsRecord(IReadOnlyModificationCommand command) =>
        command is { EntityState: EntityState.Added, Entries: [{ EntityType: var type }] }
        && type.ClrType == typeof(KafkaOutboxRecord)
        && !type.GetReferencingForeignKeys().Any();
}
