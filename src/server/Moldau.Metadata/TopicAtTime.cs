using System.Globalization;
using Moldau.Protocol;

namespace Moldau.Metadata;

/// <summary>
/// Represents the wish for a new topic with the records that another had at a time. A client gives it as the value of
/// <see cref="RestoredTopicId.Key"/>.
/// </summary>
/// <param name="Topic">The name that the other topic had then.</param>
/// <param name="TimeMs">The time.</param>
/// <param name="AllowsInconsistent">Whether a restore point will do that may have parts of transactions.</param>
public readonly record struct TopicAtTime(string Topic, long TimeMs, bool AllowsInconsistent)
{
    private const string Any = "any",
        Consistent = "consistent";

    /// <summary>Parses the value of the setting. Returns null for any other, such as the id of a deleted topic.</summary>
    public static TopicAtTime? Parse(string text) =>
        text.Split('@') is [var topic, var time, Any or Consistent] parts
        && long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out long timeMs)
            ? new TopicAtTime(topic, timeMs, parts[^1] == Any)
            : null;

    /// <summary>Returns an id for the new topic, which tells the client the restore point that was chosen.</summary>
    public static Uuid NewId(Uuid random, long pointMs) => new(random.MostSignificant, pointMs);

    /// <summary>Returns the time of the restore point from which a topic was made.</summary>
    public static long PointMsOf(Uuid newId) => newId.LeastSignificant;

    /// <inheritdoc/>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Topic}@{TimeMs}@{(AllowsInconsistent ? Any : Consistent)}");
}
