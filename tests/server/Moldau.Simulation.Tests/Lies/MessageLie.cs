using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Simulation.Tests.Lies;

/// <summary>Represents a bug in what nodes and clients tell each other: changes the messages of one API on their way.</summary>
/// <param name="Key">The API.</param>
internal sealed record MessageLie(ApiKey Key)
{
    /// <summary>Gets the action that changes requests.</summary>
    public Action<IRequest> Asked { get; init; } = static _ => { };

    /// <summary>Gets the action that changes responses; it also gets the request, as it was changed.</summary>
    public Action<IRequest, IResponse> Answered { get; init; } = static (_, _) => { };
}
