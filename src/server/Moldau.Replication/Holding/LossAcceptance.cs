using Moldau.Protocol;

namespace Moldau.Replication.Holding;

/// <summary>
/// Represents the partitions whose missing records an operator gives up, as in <c>orders-0,orders-3@1a2b3c4d</c>. The
/// <see cref="ConsentCode"/> after the names identifies one incident on one broker.
/// </summary>
public sealed class LossAcceptance
{
    /// <summary>The name that stands for the journals of a broker. No partition has it, since it lacks a number.</summary>
    public const string Journal = "journal";

    private readonly ILookup<string, string> codes;

    /// <summary>Reads the items of the list. A code applies to the names before it, back to the previous code.</summary>
    public LossAcceptance(IEnumerable<string> items)
    {
        string code = "";
        List<(string Partition, string Code)> accepted = [];
        foreach (string[] parts in items.Reverse().Select(static item => item.Split('@', 2, StringSplitOptions.TrimEntries)))
        {
            code = parts is [_, var given] ? given : code;
            accepted.Add((parts[0], code));
        }

        codes = accepted.ToLookup(static each => each.Partition, static each => each.Code, StringComparer.Ordinal);
    }

    /// <summary>Returns the value that covers some partitions in an incident.</summary>
    public static string ValueFor(IEnumerable<TopicPartition> partitions, string code) => $"{string.Join(',', partitions)}@{code}";

    /// <summary>Returns whether the value covers a partition in an incident.</summary>
    public bool Covers(TopicPartition partition, string code) => Covers(partition.ToString(), code);

    /// <summary>Returns whether the value covers the missing journals of an incident.</summary>
    public bool CoversJournal(string code) => Covers(Journal, code);

    private bool Covers(string name, string code) => codes[name].Any(given => ConsentCode.Matches(given, code));
}
