using System.Text.RegularExpressions;

namespace Moldau.Operations.DeadLetters;

/// <summary>Counts dead letters by their origin, the group that has failed, and the cause.</summary>
internal sealed partial class DeadLetterSummary
{
    /// <summary>The number of kinds beyond which further ones are counted together. The writers of dead letters choose their headers.</summary>
    private const int KindsMax = 10_000;

    private const string OtherCauses = "(other causes)";

    private readonly Dictionary<(string? Origin, string? Group, string? Cause), DeadLetterKind> kinds = [];

    /// <summary>Gets the kinds by origin, the most frequent first.</summary>
    public IEnumerable<DeadLetterKind> Kinds =>
        kinds.Values.OrderBy(static each => each.Origin, StringComparer.Ordinal).ThenByDescending(static each => each.Records);

    /// <summary>Returns a cause with <c>#</c> for each word that has a digit, so that the id of an order does not make it another cause.</summary>
    public static string PatternOf(string cause) =>
        Word().Replace(cause, static word => word.ValueSpan.ContainsAnyInRange('0', '9') ? "#" : word.Value);

    /// <summary>Counts a dead letter.</summary>
    public void Add(DeadLetter letter, bool isSentBack)
    {
        (string? Origin, string? Group, string? Cause) key = (
            letter.Origin,
            letter.Group,
            letter.Cause is { } text ? PatternOf(text) : null
        );
        if (kinds.Count >= KindsMax && !kinds.ContainsKey(key))
            key = kinds.Count < 2 * KindsMax ? key with { Cause = OtherCauses } : (null, null, OtherCauses);
        if (!kinds.TryGetValue(key, out DeadLetterKind? kind))
            kinds[key] = kind = new DeadLetterKind(key.Origin, key.Group) { Cause = letter.Cause };
        if (kind.Cause != letter.Cause)
            kind.Cause = key.Cause;
        kind.Add(letter, isSentBack);
    }

    [GeneratedRegex(@"[\w-]+")]
    private static partial Regex Word();
}

/// <summary>Represents the dead letters with the same origin, group and cause.</summary>
/// <param name="origin">The topic that they come from; null if they name none.</param>
/// <param name="group">The group that has failed; null if it is unknown.</param>
internal sealed class DeadLetterKind(string? origin, string? group)
{
    public string? Origin => origin;

    public string? Group => group;

    /// <summary>Gets or sets the cause, or its pattern if the texts differ.</summary>
    public string? Cause { get; set; }

    public long Records { get; private set; }

    public long SentBack { get; private set; }

    /// <summary>Gets the number of those that cannot be sent back.</summary>
    public long Refused { get; private set; }

    /// <summary>Gets the number of those that a redrive would send back.</summary>
    public long Open => Records - SentBack - Refused;

    /// <summary>Gets the timestamp of the oldest.</summary>
    public long FirstMs { get; private set; } = long.MaxValue;

    /// <summary>Gets the timestamp of the newest.</summary>
    public long LastMs { get; private set; } = long.MinValue;

    public void Add(DeadLetter letter, bool isSentBack)
    {
        Records++;
        if (isSentBack)
            SentBack++;
        else if (letter.Refusal is not null)
            Refused++;
        FirstMs = Math.Min(FirstMs, letter.Record.TimestampMs);
        LastMs = Math.Max(LastMs, letter.Record.TimestampMs);
    }
}
