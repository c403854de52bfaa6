using Moldau.Client;
using Moldau.Client.Schemas;
using Moldau.Protocol;

namespace Moldau.Operations;

/// <summary>Explains the failures of requests to a cluster or a registry.</summary>
internal static class FailureText
{
    /// <summary>Returns the message of a failure, with advice where there is some.</summary>
    public static string Of(KafkaException failure) =>
        failure switch
        {
            KafkaConnectionException when IsElsewhere(failure) =>
                $"{failure.Message}. Is a broker running there? To connect to another one, use --bootstrap HOST:PORT.",
            KafkaConnectionException => $"{failure.Message}.",
            KafkaTimeoutException => failure.Message,
            SchemaRegistryException { Status: null } => $"{failure.Message}. To use another one, set --registry or -X schema.registry.url.",
            { Code: ErrorCode.UnsupportedVersion } => $"{failure.Message}.",
            { Code: ErrorCode.SecurityDisabled } =>
                $"{failure.Message}. Permissions need authorizer.class.name in the configuration of the nodes.",
            { Code: ErrorCode.DelegationTokenAuthDisabled } =>
                $"{failure.Message}. Tokens need the same delegation.token.secret.key on every node.",
            _ => failure.Message,
        };

    /// <summary>
    /// Returns a colon and why a request for the controller has failed. Empty if the client has only stopped waiting: that message would
    /// blame the broker that forwards the request.
    /// </summary>
    public static string OfForwarded(KafkaException failure) => failure.Code == ErrorCode.BrokerNotAvailable ? "" : $": {failure.Message}";

    // Nothing listens at the address, or something else than a broker. Other messages say what to change.
    private static bool IsElsewhere(Exception? failure) =>
        failure is System.Net.Sockets.SocketException or WireFormatException
        || (failure is not null && IsElsewhere(failure.InnerException));
}
