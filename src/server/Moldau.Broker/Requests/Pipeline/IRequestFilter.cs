namespace Moldau.Broker.Requests.Pipeline;

/// <summary>
/// Delays requests or answers them instead of their handlers, so that tests of applications see slow and failing brokers. A node that
/// serves users has none.
/// </summary>
internal interface IRequestFilter
{
    /// <summary>Returns whether <see cref="PassAsync"/> is to be asked about a request.</summary>
    bool Concerns(RequestContext context);

    /// <summary>Returns whether a request goes on to its handler; false if its response is complete.</summary>
    ValueTask<bool> PassAsync(RequestContext context);
}
