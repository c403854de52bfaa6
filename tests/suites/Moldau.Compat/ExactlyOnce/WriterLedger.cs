namespace Moldau.Compat.ExactlyOnce;

/// <summary>
/// Represents what a producer was told about its transactions, each of which writes the same value to every partition of a topic. Written
/// by one thread at a time; others may read <see cref="Committed"/> and <see cref="LastError"/> meanwhile.
/// </summary>
internal sealed class WriterLedger(string name)
{
    public const string Topic = "transacted";
    public const int Partitions = 3;
    private const int TransactionsPerAbort = 5;

    // Whether each transaction is committed; null if its commit got no answer.
    private readonly List<bool?> _outcomes = [];
    private int _committed;

    /// <summary>Gets the transactional id.</summary>
    public string Name => name;

    /// <summary>Gets the number of confirmed commits.</summary>
    public int Committed => Volatile.Read(ref _committed);

    /// <summary>Gets or sets the reason for which the producer was replaced last.</summary>
    public string? LastError { get; set; }

    /// <summary>Gets whether the current transaction is to be aborted on purpose.</summary>
    public bool IsToAbort => _outcomes.Count % TransactionsPerAbort == 0;

    /// <summary>Notes the next transaction, and returns its value.</summary>
    public string Begin()
    {
        _outcomes.Add(false);
        return ValueOf(_outcomes.Count - 1);
    }

    /// <summary>Notes that the commit of the current transaction is requested.</summary>
    public void Committing() => _outcomes[^1] = null;

    /// <summary>Notes the answer to the commit.</summary>
    public void Ended(bool isCommitted)
    {
        _outcomes[^1] = isCommitted;
        if (isCommitted)
            Interlocked.Increment(ref _committed);
    }

    /// <summary>Returns whether the producer has written a value.</summary>
    public bool Owns(string value) => value.StartsWith($"{name} ", StringComparison.Ordinal);

    /// <summary>Returns the values that each partition must have, in their order.</summary>
    /// <param name="visible">The values in any partition, which decide about commits without an answer.</param>
    public string[] Expected(IReadOnlySet<string> visible) =>
        [.. Enumerable.Range(0, _outcomes.Count).Where(number => _outcomes[number] ?? visible.Contains(ValueOf(number))).Select(ValueOf)];

    public override string ToString() =>
        $"{name}: {Committed} committed, {_outcomes.Count(static outcome => outcome == false)} aborted, "
        + $"{_outcomes.Count(static outcome => outcome is null)} without an answer";

    private string ValueOf(int number) => $"{name} {number}";
}
