using Moldau.Registry.State;
using Moldau.Registry.Storage;

namespace Moldau.Registry;

/// <summary>
/// Moves the ids of a restored registry ahead. The lost cluster may have given out further ids, which records and the caches of clients
/// still have: given to other schemas, they would decode those records wrongly.
/// </summary>
/// <param name="laterHistories">The number of clusters that were restored since the time of these records. Each has jumped too.</param>
public sealed class SchemaIdJump(int laterHistories)
{
    /// <summary>The number of ids that are left out in each context, for the lost cluster and for each later one.</summary>
    public const int Distance = 100_000;

    private readonly RegistryState state = new();

    /// <summary>Takes the next record of the restored topic. A malformed one is ignored, as a registry ignores it.</summary>
    public void Replay(RegistryRecord record) => state.Replay(record);

    /// <summary>Returns the records to add to the topic.</summary>
    public IEnumerable<RegistryRecord> Records() =>
        from context in state.Schemas.Contexts.Union(state.Contexts).Union([SubjectName.DefaultContext])
        let last = state.Schemas.LastId(context)
        // An import may have brought ids near the largest one.
        let jump = (int)Math.Min((laterHistories + 1L) * Distance, (int.MaxValue - last) / 2)
        select new RegistryRecord(
            KeyFormat.Write(new RegistryKey(RegistryKeyType.LastId, context)),
            SettingFormat.WriteLastId(last + jump)
        );
}
