using Moldau.Client;
using Moldau.Client.Admin;

namespace Moldau.Operations;

/// <summary>Represents the access to a cluster as one user: that of a command, or of a request to the web console.</summary>
internal interface IClusterAccess
{
    /// <summary>Gets the client.</summary>
    KafkaClient Client { get; }

    /// <summary>Gets the client's administration.</summary>
    AdminClient Admin { get; }

    /// <summary>Gets the maximum duration of an operation, retries included.</summary>
    TimeSpan Timeout { get; }

    /// <summary>Gets a token that is cancelled when nobody waits for the result any more.</summary>
    CancellationToken Cancellation { get; }

    /// <summary>Gets the clock.</summary>
    TimeProvider Time { get; }

    /// <summary>
    /// Creates another client with connections of its own. A broker answers the requests of a connection in order, so that one long request
    /// delays the others.
    /// </summary>
    KafkaClient CreateClient();
}
