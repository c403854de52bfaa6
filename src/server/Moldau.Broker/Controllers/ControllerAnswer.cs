using Moldau.Protocol;

namespace Moldau.Broker.Controllers;

/// <summary>Represents the active controller's answer to a request.</summary>
/// <param name="Error">
/// NONE if there is a response. NOT_CONTROLLER: the controller cannot be reached, or lost the leadership before the change was committed.
/// REQUEST_TIMED_OUT: the change may still take effect. CLUSTER_AUTHORIZATION_FAILED: the caller may not send the request.
/// POLICY_VIOLATION: the change has too many records. RECORD_LIST_TOO_LARGE: its records exceed the size of a batch. UNKNOWN_SERVER_ERROR:
/// the operation failed.
/// </param>
/// <param name="Response">The response; null unless <paramref name="Error"/> is NONE.</param>
internal readonly record struct ControllerAnswer<TResponse>(ErrorCode Error, TResponse? Response)
    where TResponse : class;
