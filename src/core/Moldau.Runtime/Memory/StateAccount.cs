namespace Moldau.Runtime;

/// <summary>Counts one kind of state in a <see cref="StateMemory"/>. The sizes are estimates of its owners. Thread-safe.</summary>
public sealed class StateAccount
{
    private readonly StateMemory memory;
    private long bytes,
        headroom,
        refusals,
        loaded,
        unloaded;

    internal StateAccount(StateMemory memory, string name) => (this.memory, Name) = (memory, name);

    /// <summary>Gets the name in metrics and logs.</summary>
    public string Name { get; }

    /// <summary>Gets the size of the state.</summary>
    public long Bytes => Volatile.Read(ref bytes);

    /// <summary>Gets the bytes that are kept free for the state that this node takes over in a failover.</summary>
    public long Headroom => Volatile.Read(ref headroom);

    /// <summary>Gets how often state was refused.</summary>
    public long Refusals => Volatile.Read(ref refusals);

    /// <summary>Gets whether new clients are refused at present.</summary>
    public bool IsFull => Reaches(memory.NewClientsLimit);

    internal long ChargedBytes => Bytes + Headroom;

    /// <summary>Gets the size of the state if what is still to be loaded is like what has been.</summary>
    internal long ExpectedBytes => Bytes + (long)((double)Bytes / Math.Max(1, Volatile.Read(ref loaded)) * Volatile.Read(ref unloaded));

    /// <summary>Counts a change of the state and its headroom. Called in the middle of the change. Never refuses.</summary>
    public void Add(long change, long headroomChange = 0)
    {
        Interlocked.Add(ref bytes, change);
        Interlocked.Add(ref headroom, headroomChange);
        if (change > 0)
            memory.Grew(this);
    }

    /// <summary>Returns whether a client without state may get some. A refusal is counted and reported.</summary>
    public bool AdmitsNew() => Admits(memory.NewClientsLimit);

    /// <summary>Returns whether a client that has state may get more. A refusal is counted and reported.</summary>
    public bool AdmitsMore() => Admits(memory.Share.Limit);

    /// <summary>Changes the amount that is still to be loaded, in a unit of the owner's choice: logs, for example.</summary>
    public void Expect(long units) => Interlocked.Add(ref unloaded, units);

    /// <summary>Records that some of the expected amount has been loaded.</summary>
    public void Loaded(long units)
    {
        Interlocked.Add(ref loaded, units);
        Expect(-units);
    }

    // A kind that holds little is not refused for the flood of another.
    private bool Reaches(long limit) => ChargedBytes >= limit / 16 && memory.ChargedBytes >= limit;

    private bool Admits(long limit)
    {
        if (!Reaches(limit))
            return true;
        Interlocked.Increment(ref refusals);
        memory.Refuse(this);
        return false;
    }
}
