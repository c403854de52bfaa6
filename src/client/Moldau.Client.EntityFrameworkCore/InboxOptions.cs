using Moldau.Client.Consuming;

namespace Moldau.Client.EntityFrameworkCore;

/// <summary>Represents the settings of an inbox.</summary>
public sealed record InboxOptions
{
    /// <summary>Gets options that also deduplicate by the header <see cref="Outbox.MessageIdHeader"/>.</summary>
    public static InboxOptions ByMessageId { get; } = new() { MessageId = static record => record.Headers.GetText(Outbox.MessageIdHeader) };

    /// <summary>
    /// Gets a function that returns the id of a message, or null if it has none. Of the records of a topic with the same id, only the
    /// first is handled. By default records are identified only by their position, so that one which was produced twice is handled twice.
    /// </summary>
    public Func<ConsumedRecord<object, object>, string?>? MessageId { get; init; }

    /// <summary>Gets how long a message id is remembered. Default 7 days.</summary>
    public TimeSpan KeepMessageIdsFor
    {
        get;
        init => field = Ranges.Within(value, TimeSpan.FromSeconds(1), TimeSpan.MaxValue);
    } = TimeSpan.FromDays(7);

    /// <summary>Gets the interval at which the group's committed offsets are recorded, and the rows below them deleted. Default 10 s.</summary>
    public TimeSpan PruneInterval
    {
        get;
        init => field = Ranges.Within(value, TimeSpan.FromMilliseconds(10), TimeSpan.FromDays(1));
    } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Gets whether the handler may change the database through other contexts than that of its scope, as for a log of its attempts. A
    /// retry repeats such changes. Default false: the worker warns of them, and pauses if they cannot take effect.
    /// </summary>
    public bool AllowsOtherContexts { get; init; }
}
