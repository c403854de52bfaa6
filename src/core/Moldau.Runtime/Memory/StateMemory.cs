namespace Moldau.Runtime;

/// <summary>
/// Counts the state that clients leave in a node, and decides whether it may grow (docs/design/requests.md#state). State cannot wait or
/// shrink, so the share is kept by leaders that refuse more of it. Replay and replication are only counted. Thread-safe.
/// </summary>
public sealed class StateMemory
{
    private const long Mebibyte = 1 << 20;

    // What a node takes besides its state while it starts.
    private const long StartBytes = 64 * Mebibyte;

    // For the error of the estimate, and for the new clients themselves.
    private const double Margin = 1.25;

    private readonly long heapBytes;
    private readonly StateAccount[] accounts;
    private long excessReported;

    internal StateMemory(MemoryShare share, long heapBytes)
    {
        (Share, this.heapBytes) = (share, heapBytes);
        accounts =
        [
            Producers = new StateAccount(this, "producers"),
            Groups = new StateAccount(this, "groups"),
            Transactions = new StateAccount(this, "transactions"),
            SharePartitions = new StateAccount(this, "share-partitions"),
        ];
        share.Measure = () => ChargedBytes;
    }

    /// <summary>Raised when state of a kind is refused. Handlers must not block.</summary>
    public event Action<StateAccount>? Refused;

    /// <summary>Raised with each eighth of the heap by which the state exceeds its share. Handlers must not block.</summary>
    public event Action? Exceeded;

    /// <summary>Gets the share of the budget. It includes the headroom of the accounts.</summary>
    public MemoryShare Share { get; }

    /// <summary>Gets the account of the idempotent and transactional producers of all logs.</summary>
    public StateAccount Producers { get; }

    /// <summary>Gets the account of groups, their members and their committed offsets.</summary>
    public StateAccount Groups { get; }

    /// <summary>Gets the account of transactional ids.</summary>
    public StateAccount Transactions { get; }

    /// <summary>Gets the account of the share coordinator.</summary>
    public StateAccount SharePartitions { get; }

    /// <summary>Gets all accounts.</summary>
    public IReadOnlyList<StateAccount> Accounts => accounts;

    /// <summary>Gets the bytes from which on new clients are refused. The rest of the share is for those that have state.</summary>
    public long NewClientsLimit => Share.Limit / 4 * 3;

    /// <summary>
    /// Gets or sets what is called in the middle of each change that makes state grow. A simulation fails the allocation by throwing.
    /// </summary>
    public Action<StateAccount>? Growing { get; set; }

    /// <summary>Gets the bytes of all accounts with their headroom.</summary>
    internal long ChargedBytes
    {
        get
        {
            long bytes = 0;
            foreach (StateAccount account in accounts)
                bytes += account.ChargedBytes;
            return bytes;
        }
    }

    /// <summary>Returns a sentence that says how much state there is, also what is still being loaded, and what heap it needs.</summary>
    /// <param name="isExhausted">Whether an allocation has failed, so that the present heap is known to be too small.</param>
    public string DescribeNeed(bool isExhausted = true)
    {
        long state = accounts.Sum(static account => account.ExpectedBytes);
        if (state < Share.Limit / 4)
            return $"The heap has {heapBytes / Mebibyte} MiB, of which the state of clients takes {state / Mebibyte} MiB. Give the node more memory.";
        string kinds = string.Join(
            ", ",
            from account in accounts
            where account.ExpectedBytes > 0
            orderby account.ExpectedBytes descending
            select $"{account.Name}: {Mebibytes(account.ExpectedBytes)} MiB"
        );
        long toStart = Math.Max(state + state / 4 + StartBytes, isExhausted ? heapBytes + heapBytes / 4 : 0),
            toAdmit = Math.Max(
                toStart,
                (long)((double)(state + accounts.Sum(static each => each.Headroom)) / NewClientsLimit * heapBytes * Margin)
            );
        return $"The heap has {heapBytes / Mebibyte} MiB, and the state of clients takes about {Mebibytes(state)} MiB ({kinds}). "
            + $"The node needs a heap of {Mebibytes(toStart)} MiB (a container of {Mebibytes(toStart / 3 * 4)} MiB) to start, "
            + $"and {Mebibytes(toAdmit)} MiB (a container of {Mebibytes(toAdmit / 3 * 4)} MiB) to accept new clients.";
    }

    // Refusals keep the state close to its share. Far beyond that it was replayed, replicated or taken over.
    internal void Grew(StateAccount account)
    {
        Growing?.Invoke(account);
        long excess = (ChargedBytes - Share.Limit) / (heapBytes / 8);
        if (excess != Volatile.Read(ref excessReported) && Interlocked.Exchange(ref excessReported, excess) < excess && excess > 0)
            Exceeded?.Invoke();
    }

    internal void Refuse(StateAccount account) => Refused?.Invoke(account);

    private static long Mebibytes(long bytes) => (bytes + Mebibyte - 1) / Mebibyte;
}
