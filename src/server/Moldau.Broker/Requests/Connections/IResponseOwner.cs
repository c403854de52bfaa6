namespace Moldau.Broker.Requests.Connections;

/// <summary>The connection behind a <see cref="ResponseQueue"/>. Called by its send loop.</summary>
internal interface IResponseOwner
{
    /// <summary>
    /// A request failed because of a bug. The owner replaces its response by an error, or sets <see cref="RequestContext.SendsNoAnswer"/>
    /// and closes the connection.
    /// </summary>
    void RequestFailed(RequestContext context, Exception cause);

    /// <summary>Responses could not be sent: closes the connection, or ends the node if an invariant is violated.</summary>
    void SendFailed(Exception cause);

    /// <summary>A request ends the connection; what was answered until then has been sent.</summary>
    void EndAfterAnswers();
}
