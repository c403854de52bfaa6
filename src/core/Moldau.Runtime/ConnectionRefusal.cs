using System.Net.Sockets;

namespace Moldau.Runtime;

/// <summary>Recognizes connections that a host has refused. Unlike silence, a refusal shows that nothing listens at the address.</summary>
internal static class ConnectionRefusal
{
    /// <summary>Returns whether a refusal has caused a failure.</summary>
    public static bool IsCauseOf(Exception? failure) =>
        failure is not null
        && (failure is SocketException { SocketErrorCode: SocketError.ConnectionRefused } || IsCauseOf(failure.InnerException));
}
