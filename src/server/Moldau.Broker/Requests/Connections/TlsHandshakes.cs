using Moldau.Broker.Requests.Authentication;
using Moldau.Protocol;
using Moldau.Runtime;
using Moldau.Runtime.Tls;
using Moldau.Security.Tls;
using Moldau.ServiceSupport.Tls;

namespace Moldau.Broker.Requests.Connections;

/// <summary>Runs the TLS handshakes of accepted connections. A client that has not finished in time is disconnected.</summary>
internal sealed class TlsHandshakes(ServerParts parts)
{
    /// <summary>Returns the encrypted connection over an accepted one. It can be used after <see cref="RunAsync"/>.</summary>
    public TlsConnection Wrap(IConnection accepted) => new(accepted, parts.Buffers, parts.Scheduler.RunColdRead);

    /// <summary>
    /// Runs the handshake, and begins the authentication. Returns false, with the connection closed, if the client is refused or gives up.
    /// </summary>
    public async Task<bool> RunAsync(ClientConnection client, TlsConnection connection)
    {
        using var deadline = new CancellationTokenSource(Limits.TlsHandshakeTime, parts.Scheduler.Time);
        using CancellationTokenRegistration closing = deadline.Token.UnsafeRegister(_ => client.Close(), null);
        CertificateProblem? problem = null;
        try
        {
            await connection.AcceptAsync(
                client.Listener.Tls!.ForClient(found =>
                {
                    problem = found;
                    connection.Refuse((byte)found.Alert);
                }),
                CancellationToken.None
            );
            _ = client.Authentication;
            return true;
        }
        catch (TlsHandshakeException e) when (e.Failure != TlsFailure.ConnectionLost)
        {
            client.ReportMismatch(problem?.Reason ?? Explain(e, client.Listener.Tls!));
        }
        catch (UnknownPrincipalException e)
        {
            client.ReportMismatch(e.Message);
        }
        catch (IOException e)
        {
            if (!client.IsClosed)
                parts.Logger.ConnectionEnded(client.Remote, $"during the TLS handshake: {e.Message}");
        }
        catch (Exception e) when (e is not InvariantViolationException)
        {
            // The certificate comes from a stranger. What it causes must not end the node.
            client.ReportMismatch($"its certificate cannot be used: {e.Message}");
        }

        deadline.CancelAfter(Limits.RefusedClientTime);
        await EndAsync(connection);
        client.Close();
        return false;
    }

    private static async Task EndAsync(TlsConnection connection)
    {
        try
        {
            await connection.WaitUntilPeerClosesAsync();
        }
        catch (IOException)
        {
            // It has left, or its time is up.
        }
    }

    /// <summary>
    /// Returns why a client has refused the connection, if an exception reports an alert. With TLS 1.3 it can arrive after the handshake.
    /// </summary>
    public static string? ExplainAlert(Exception failure, ListenerTls listener) =>
        TlsHandshakeException.AlertOf(failure) switch
        {
            null => null,
            "unknown ca" or "certificate unknown" or "bad certificate" or "certificate expired" when listener.TimeProblem is { } problem =>
                $"the client refuses the certificate of this listener, which {problem}",
            "unknown ca" =>
                $"the client does not know the CA that issued the certificate of this listener, {listener.Issuer}; add it to the truststore of the client",
            // Java sends these for every problem.
            "certificate unknown" or "bad certificate" =>
                $"the client refuses the certificate of this listener: it does not know the CA that issued it, {listener.Issuer} (truststore of the client), or has connected with another host name than {listener.HostNames}",
            "certificate expired" =>
                "the client refuses the certificate of this listener as expired, which it is not; correct the clock of the client",
            var alert => $"the client has refused the TLS connection: {alert}",
        };

    private static string Explain(TlsHandshakeException failed, ListenerTls listener) =>
        failed.Failure == TlsFailure.NotTls
            ? "the client does not use TLS; set security.protocol on the client as in listener.security.protocol.map"
            : ExplainAlert(failed, listener) ?? $"the TLS handshake failed: {failed.Message}";
}
