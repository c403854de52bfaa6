namespace Moldau.Mirroring.Service.Following.Schemas;

/// <summary>Collects the schema ids that workers find in records, and that the copied sweep of the registry lacks. Thread-safe.</summary>
internal sealed class UsedIds
{
    private readonly Lock gate = new();
    private readonly HashSet<int> waiting = [];
    private RegistrySweep? copied;

    /// <summary>Gets when the copied sweep began; null if there is none.</summary>
    public long? SweptAtMs => Volatile.Read(ref copied)?.BeganMs;

    /// <summary>Notes that this cluster has the schemas of a sweep.</summary>
    public void Copied(RegistrySweep sweep) => Volatile.Write(ref copied, sweep);

    /// <summary>Adds the ids in fetched records. Returns whether any is unknown.</summary>
    public bool Add(IEnumerable<int> ids)
    {
        RegistrySweep? sweep = Volatile.Read(ref copied);
        int[] unknown = [.. ids.Where(id => sweep?.Knows(id) != true)];
        lock (gate)
            waiting.UnionWith(unknown.Take(Limits.UsedIds - waiting.Count));
        return unknown.Length > 0;
    }

    /// <summary>Removes the ids that were added, and returns them.</summary>
    public int[] TakeAll()
    {
        lock (gate)
        {
            int[] all = [.. waiting];
            waiting.Clear();
            return all;
        }
    }
}
