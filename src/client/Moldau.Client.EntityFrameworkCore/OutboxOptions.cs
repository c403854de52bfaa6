using System.Collections.Immutable;

namespace Moldau.Client.EntityFrameworkCore;

/// <summary>Represents the settings of an outbox and its relay.</summary>
public sealed record OutboxOptions
{
    /// <summary>
    /// Gets the id of the relay. <c>outbox-ID</c> is its transactional id, and the compacted topic with its progress. Each database needs
    /// its own. By default the relay generates one at its first start, and keeps it in the database.
    /// </summary>
    public string? RelayId
    {
        get;
        init =>
            field =
                value is null
                || (value.Length is > 0 and <= 200 && value.All(static c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-'))
                    ? value
                    : throw new ArgumentException(
                        "a relay id has 1 to 200 of the characters a-z, A-Z, 0-9, '.', '_' and '-'",
                        nameof(RelayId)
                    );
    }

    /// <summary>Gets whether this instance can become the active relay. Default true. Otherwise it only adds records.</summary>
    public bool RunsRelay { get; init; } = true;

    /// <summary>
    /// Gets how long the active relay may be without progress before another instance takes over. While the brokers answer, a slow batch
    /// keeps the lease for at least three times as long. Default 10 s.
    /// </summary>
    public TimeSpan LeaseTime
    {
        get;
        init => field = Ranges.Within(value, TimeSpan.FromSeconds(1), TimeSpan.FromHours(1));
    } = TimeSpan.FromSeconds(10);

    /// <summary>Gets the size of the largest record that can be added; null for <c>max.request.size</c> of the producer.</summary>
    public int? RecordBytesMax
    {
        get;
        init => field = value is { } bytes ? Ranges.Within(bytes, 1, int.MaxValue) : null;
    }

    /// <summary>
    /// Gets how long rows stay in the table after they were sent. Until then the database refuses their message ids, and the relay can send
    /// them again to a restored cluster. It must be longer than all retries of an execution strategy. Default 5 minutes.
    /// </summary>
    public TimeSpan KeepSentFor
    {
        get;
        init => field = Ranges.Within(value, TimeSpan.Zero, TimeSpan.MaxValue);
    } = TimeSpan.FromMinutes(5);

    /// <summary>Gets the age of the backlog from which the health check is degraded. Default 30 s.</summary>
    public TimeSpan WarnAfter
    {
        get;
        init => field = Ranges.Within(value, TimeSpan.Zero, TimeSpan.MaxValue);
    } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Gets how often the relay looks for scheduled records, and for commits that it was not told of: those of other instances, unless
    /// PostgreSQL notifies it. Default 1 s, or a quarter of <see cref="LeaseTime"/> if that is less.
    /// </summary>
    public TimeSpan PollInterval
    {
        get => field > TimeSpan.Zero ? field : TimeSpan.FromSeconds(Math.Min(1, LeaseTime.TotalSeconds / 4));
        init => field = Ranges.Within(value, TimeSpan.FromMilliseconds(10), TimeSpan.FromHours(1));
    }

    internal ImmutableDictionary<Type, Func<Outbox, object, DateTimeOffset?, Guid>> Events { get; private init; } =
        ImmutableDictionary<Type, Func<Outbox, object, DateTimeOffset?, Guid>>.Empty;

    /// <summary>Returns these options with the topic and the key for a type of event, which <see cref="IOutbox.AddEvent"/> then accepts.</summary>
    /// <example><code>new OutboxOptions().MapEvent("orders", (OrderPlaced placed) => placed.OrderId)</code></example>
    /// <exception cref="ArgumentException">The type is abstract, or has a topic already.</exception>
    public OutboxOptions MapEvent<TEvent, TKey>(string topic, Func<TEvent, TKey?> key)
        where TEvent : notnull
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(topic);
        ArgumentNullException.ThrowIfNull(key);
        Type type = typeof(TEvent);
        if (type.IsAbstract || Events.ContainsKey(type))
            throw new ArgumentException(
                $"{type.Name} {(type.IsAbstract ? "is abstract" : "has a topic already")}: map each concrete type of event once"
            );
        return this with { Events = Events.Add(type, (outbox, value, at) => outbox.Add(topic, key((TEvent)value), (TEvent)value, at)) };
    }
}
