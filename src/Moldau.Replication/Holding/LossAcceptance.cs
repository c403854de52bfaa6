using System.Globalization;
using System.Text;
using Moldau.Protocol;
using Moldau.Protocol.Batches;

namespace Moldau.Replication.Holding;

/// <summary>
/// Represents the partitions whose missing records an operator gives up, as in <c>orders-0,orders-3@1a2b3c4d</c>. The code after the names
/// identifies one incident on one broker, so that a value which is left in a file covers nothing later.
/// </summary>
public sealed class LossAcceptance
{
    private readonly HashSet<(string Partition, string Code)> accepted = [];

    /// <summary>Reads the items of the list. A code applies to the names before it, back to the previous code.</summary>
    public LossAcceptance(IEnumerable<string> items)
    {
        string code = "";
        foreach (string[] parts in items.Reverse().Select(static item => item.Split('@', 2, StringSplitOptions.TrimEntries)))
        {
            code = parts is [_, var given] ? given.ToUpperInvariant() : code;
            accepted.Add((parts[0], code));
        }
    }

    /// <summary>Gets whether no partition is named.</summary>
    public bool IsEmpty => accepted.Count == 0;

    /// <summary>Returns the code for a text that identifies an incident.</summary>
    public static string CodeOf(string incident) =>
        Crc32C.Compute(Encoding.UTF8.GetBytes(incident)).ToString("x8", CultureInfo.InvariantCulture);

    /// <summary>Returns the value that covers some partitions in an incident.</summary>
    public static string ValueFor(IEnumerable<TopicPartition> partitions, string code) => $"{string.Join(',', partitions)}@{code}";

    /// <summary>Returns whether the value covers a partition in an incident.</summary>
    public bool Covers(TopicPartition partition, string code) => accepted.Contains((partition.ToString(), code.ToUpperInvariant()));
}
