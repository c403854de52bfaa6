using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Simulation.Tests.Groups.Watching;

/// <summary>Represents a request of a client, from the moment at which it was sent.</summary>
/// <param name="Client">The client's machine.</param>
/// <param name="Node">The machine that it was sent to.</param>
/// <param name="Request">The request.</param>
/// <param name="Version">Its version.</param>
internal sealed record Exchange(string Client, string Node, IRequest Request, short Version)
{
    /// <summary>Gets or sets what the watch knew when the request was sent.</summary>
    public object? Known { get; set; }
}

/// <summary>Sees what clients and nodes tell each other, as it is on the wire.</summary>
internal interface IMessageWatch
{
    /// <summary>Returns whether the messages of an API are of interest. All others pass unread.</summary>
    bool Watches(ApiKey key);

    /// <summary>A request leaves its client.</summary>
    void Asked(Exchange exchange);

    /// <summary>The answer has reached the client.</summary>
    void Answered(Exchange exchange, IResponse response);
}
