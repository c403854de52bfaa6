namespace Moldau.Client.EntityFrameworkCore.Tables;

/// <summary>Represents a message id that a group has handled, see <see cref="InboxOptions.MessageId"/>.</summary>
public class KafkaInboxMessage
{
    /// <summary>Gets a hash of group, topic and message id.</summary>
    public Guid Id { get; internal set; }

    /// <summary>Gets a hash of group and topic.</summary>
    public long Subscription { get; internal set; }

    /// <summary>Gets when the row may be pruned, in milliseconds since 1970.</summary>
    public long ExpiresAtMs { get; internal set; }
}
