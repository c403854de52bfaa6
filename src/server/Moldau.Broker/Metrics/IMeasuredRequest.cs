using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Metrics;

/// <summary>Represents a request as <see cref="RequestMetrics"/> sees it.</summary>
internal interface IMeasuredRequest
{
    ApiKey Key { get; }

    /// <summary>Gets Kafka's name of the API.</summary>
    string ApiName { get; }

    short Version { get; }

    /// <summary>Gets the size of the request with its header, in bytes.</summary>
    int FrameBytes { get; }

    /// <summary>
    /// Gets how long the request has waited for its socket thread and for earlier requests of its connection. Only valid when its handling
    /// begins.
    /// </summary>
    TimeSpan Waited { get; }

    IMessage RequestMessage { get; }

    IResponse ResponseMessage { get; }

    /// <summary>Gets the timestamps, which belong to the metrics.</summary>
    ref RequestTimes Times { get; }
}
