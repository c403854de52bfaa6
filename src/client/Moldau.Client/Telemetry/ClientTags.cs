using System.Diagnostics;

namespace Moldau.Client.Telemetry;

/// <summary>
/// Creates the attributes that all spans and metrics of a client's messaging operations have. The server is the first bootstrap address: it is
/// known when a span begins, and tells the clusters of an application apart.
/// </summary>
internal sealed class ClientTags(ClientOptions options)
{
    private readonly string? host = options.BootstrapServers is [var first, ..] ? HostAndPort.Parse(first).Host : null;
    private readonly object? port = options.BootstrapServers is [var first, ..] ? HostAndPort.Parse(first).Port : null;

    /// <summary>Returns the attributes of a metric. An operation on several topics has no topic.</summary>
    public TagList Of(string operation, string type, string? topic)
    {
        var tags = new TagList
        {
            { MessagingTags.System, MessagingTags.Kafka },
            { MessagingTags.Operation, operation },
            { MessagingTags.OperationType, type },
            { MessagingTags.ServerAddress, host },
            { MessagingTags.ServerPort, port },
        };
        if (topic is not null)
            tags.Add(MessagingTags.Destination, topic);
        return tags;
    }

    /// <summary>Returns the attributes of a span, from those of its metric.</summary>
    public TagList ForSpan(TagList tags, bool isTombstone)
    {
        tags.Add(MessagingTags.ClientId, options.ClientId);
        if (isTombstone)
            tags.Add(MessagingTags.Tombstone, true);
        return tags;
    }
}
