namespace Moldau.Simulation.Tests.Transactions;

/// <summary>How a transaction has ended, as far as its producer knows.</summary>
internal enum Outcome
{
    /// <summary>It was not committed, and cannot be any more.</summary>
    Aborted,

    /// <summary>The answer to the commit was lost.</summary>
    Unknown,

    /// <summary>The commit was acknowledged.</summary>
    Committed,
}

/// <summary>Represents a transaction: the values that it has written, by partition in the order of their batches.</summary>
internal sealed class ProducedTransaction(string producer, int number)
{
    public string Producer => producer;

    public int Number => number;

    public Outcome Outcome { get; set; }

    /// <summary>Gets or sets whether an offset was committed in it.</summary>
    public bool HasOffset { get; set; }

    public List<(int Partition, string Value)> Values { get; } = [];

    /// <summary>Adds a value and returns it.</summary>
    public string Add(int partition)
    {
        string value = $"{this}/{Values.Count}";
        Values.Add((partition, value));
        return value;
    }

    public override string ToString() => $"{producer}/{number}";
}

/// <summary>Remembers all transactions, and compares them with what <c>read_committed</c> consumers get in the end.</summary>
internal sealed class TransactionLedger
{
    private readonly List<ProducedTransaction> transactions = [];
    private readonly Dictionary<string, ProducedTransaction> byName = [];

    public ProducedTransaction Begin(string producer, int number)
    {
        var transaction = new ProducedTransaction(producer, number);
        transactions.Add(transaction);
        byName[transaction.ToString()] = transaction;
        return transaction;
    }

    /// <summary>Checks a value that a <c>read_committed</c> consumer was given, or was told to skip.</summary>
    public void Seen(string value, bool isVisible)
    {
        string name = value[..Math.Max(0, value.LastIndexOf('/'))];
        if (!byName.TryGetValue(name, out ProducedTransaction? transaction))
            throw new BrokenPromiseException($"a record says {value}, which nobody has produced");
        if (transaction.Outcome == (isVisible ? Outcome.Aborted : Outcome.Committed))
            throw new BrokenPromiseException($"read_committed {(isVisible ? "shows the aborted" : "hides the committed")} record {value}");
        // Consumers have to agree on a transaction whose producer does not know the outcome.
        transaction.Outcome = isVisible ? Outcome.Committed : Outcome.Aborted;
    }

    /// <summary>Checks that each transaction is there as a whole, once and in order, or not at all.</summary>
    /// <param name="content">The values of each partition.</param>
    public void Compare(IReadOnlyList<IReadOnlyList<string>> content)
    {
        var positions = new Dictionary<(int Partition, string Value), int>();
        for (int partition = 0; partition < content.Count; partition++)
        {
            for (int i = 0; i < content[partition].Count; i++)
            {
                if (!positions.TryAdd((partition, content[partition][i]), i))
                    throw new BrokenPromiseException($"{content[partition][i]} is in partition {partition} twice");
            }
        }

        var last = new Dictionary<(string, int), int>();
        foreach (ProducedTransaction transaction in transactions)
        {
            int found = transaction.Values.Count(positions.ContainsKey);
            bool isWhole = found == transaction.Values.Count;
            bool isExpected = transaction.Outcome switch
            {
                Outcome.Committed => isWhole,
                Outcome.Aborted => found == 0,
                _ => isWhole || found == 0,
            };
            if (!isExpected)
                throw new BrokenPromiseException(
                    $"{found} of {transaction.Values.Count} values of transaction {transaction} are visible; it is {transaction.Outcome}"
                );
            foreach ((int partition, string value) in transaction.Values.Where(positions.ContainsKey))
            {
                int position = positions[(partition, value)];
                if (last.TryGetValue((transaction.Producer, partition), out int before) && position < before)
                    throw new BrokenPromiseException($"{value} is before an earlier value of its producer");
                last[(transaction.Producer, partition)] = position;
            }
        }

        int known = transactions.Sum(static transaction => transaction.Values.Count);
        if (positions.Count > known)
            throw new BrokenPromiseException("there are values that nobody has written");
    }

    /// <summary>Checks the offset that was committed in the transactions of a producer: the number of the last committed one.</summary>
    public void CompareOffset(string producer, long offset)
    {
        List<long> possible = [];
        foreach (
            ProducedTransaction transaction in transactions.Where(transaction => transaction.Producer == producer && transaction.HasOffset)
        )
        {
            if (transaction.Outcome == Outcome.Committed)
                possible.Clear();
            if (transaction.Outcome != Outcome.Aborted)
                possible.Add(transaction.Number);
        }

        bool isNone = !transactions.Exists(transaction =>
            transaction.Producer == producer && transaction.HasOffset && transaction.Outcome == Outcome.Committed
        );
        if (!possible.Contains(offset) && !(isNone && offset == -1))
            throw new BrokenPromiseException(
                $"{producer} has committed offset {string.Join(" or ", possible)} in its transactions, not {offset}"
            );
    }
}
