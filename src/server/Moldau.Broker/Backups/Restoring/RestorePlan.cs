using System.Globalization;
using Moldau.Protocol;
using Moldau.Tiering;

namespace Moldau.Broker.Backups.Restoring;

/// <summary>
/// Represents what a restore of a cluster or of a topic is going to do, before it changes anything (docs/design/object-storage.md#restore).
/// </summary>
/// <param name="ClusterId">The cluster whose backup is restored; for a topic, the cluster in which it is created.</param>
/// <param name="Chosen">Describes the restore point, the state or the deleted topic.</param>
/// <param name="Result">Describes what is made of it.</param>
/// <param name="CompleteAtMs">Up to when it has everything, apart from the shortfalls.</param>
internal sealed record RestorePlan(string ClusterId, string Chosen, string Result, long CompleteAtMs)
{
    // An error message of the protocol has at most 32 KiB.
    private const int NamedMax = 5;

    /// <summary>Gets the time of the restore point; 0 if none is used.</summary>
    public long PointMs { get; init; }

    /// <summary>Gets the id of the topic whose records are restored; zero for a cluster.</summary>
    public Uuid TopicId { get; init; }

    /// <summary>Gets what the result lacks of what was asked for.</summary>
    public IReadOnlyList<Shortfall> Shortfalls { get; init; } = [];

    /// <summary>Gets what else the operator has to know, as sentences.</summary>
    public IReadOnlyList<string> Notes { get; init; } = [];

    /// <summary>
    /// Gets the <see cref="ConsentCode"/> with which the operator accepts the shortfalls. It leaves out what changes while they read the
    /// plan: a time such as <c>-1h</c>, and the ends of logs that are still being saved.
    /// </summary>
    public string Id
    {
        get
        {
            IEnumerable<string> losses = Shortfalls.Select(static each =>
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"{each.Kind} {each.Topic} {each.Partition} {each.From} {(each.Kind == ShortfallKind.Damaged ? each.To : null)}"
                )
            );
            return ConsentCode.Of(
                ClusterId,
                $"{TopicId}",
                PointMs.ToString(CultureInfo.InvariantCulture),
                Result,
                string.Join('\n', losses.Order(StringComparer.Ordinal))
            );
        }
    }

    /// <summary>Returns why the plan must not be carried out; null if it has no shortfall, or the operator has accepted them.</summary>
    /// <param name="acceptedId">The <see cref="Id"/> that the operator has given.</param>
    public string? FindObjection(string? acceptedId)
    {
        string[] open = [.. Shortfalls.Where(static each => !each.IsAccepted).Select(static each => each.Text)];
        if (open.Length == 0 || ConsentCode.Matches(acceptedId, Id))
            return null;
        return $"Nothing was changed, because the restore falls short of what was asked. {string.Join(' ', open.Take(NamedMax))} "
            + (open.Length > NamedMax ? $"The plan names {open.Length - NamedMax} more. " : "")
            + (acceptedId is null ? "" : "The code that was given is that of another plan or cluster. ")
            + $"To restore the rest, repeat the command with {ConsentCode.Option} {Id}";
    }
}

/// <summary>Specifies why a restore lacks something.</summary>
internal enum ShortfallKind : sbyte
{
    /// <summary>The backup has no suitable restore point close to the time.</summary>
    NoPoint,

    /// <summary>The backup of a partition was behind.</summary>
    Unsaved,

    /// <summary>An object is missing or damaged.</summary>
    Damaged,

    /// <summary>The cluster has fewer brokers than the topic had replicas.</summary>
    Replicas,
}

/// <summary>Represents a loss against what a restore was asked for.</summary>
/// <param name="Kind">The cause.</param>
/// <param name="Topic">The topic; empty for the other metadata.</param>
/// <param name="Text">Describes it in sentences.</param>
internal sealed record Shortfall(ShortfallKind Kind, string Topic, string Text)
{
    /// <summary>Gets the id of the topic, which tells those of one name apart; zero if no records are concerned.</summary>
    public Uuid TopicId { get; init; }

    /// <summary>Gets the partition; -1 if no records are concerned.</summary>
    public int Partition { get; init; } = -1;

    /// <summary>Gets the first offset that may be missing.</summary>
    public long From { get; init; }

    /// <summary>Gets the offset after the last one; null if the backup does not tell.</summary>
    public long? To { get; init; }

    /// <summary>Gets whether an option such as <c>--salvage</c> has accepted losses of this kind.</summary>
    public bool IsAccepted { get; init; }

    /// <summary>Creates a loss of records.</summary>
    public static Shortfall Of(ShortfallKind kind, RemotePartition partition, long from, long? to, string text) =>
        new(kind, partition.Topic, text)
        {
            TopicId = partition.TopicId,
            Partition = partition.Partition,
            From = from,
            To = to,
        };
}
