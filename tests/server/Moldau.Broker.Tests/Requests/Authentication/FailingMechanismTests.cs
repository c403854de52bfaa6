using Microsoft.Extensions.Logging.Abstractions;
using Moldau.Broker.Configuration;
using Moldau.Broker.Publishing;
using Moldau.Broker.Requests.Authentication;
using Moldau.Broker.Tests.Replication;
using Moldau.Broker.Tests.Scheduling;
using Moldau.Metadata.Image;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Broker.Tests.Requests.Authentication;

public sealed class FailingMechanismTests
{
    [Fact]
    public async Task A_mechanism_that_throws_refuses_the_login_with_the_usual_delay()
    {
        var scheduler = new ManualScheduler();
        var options = new SaslListenerOptions
        {
            Listener = "A",
            // Without the list of logins, PLAIN cannot look up a user.
            Mechanisms = [new SaslMechanismOptions("PLAIN", null!, TimeSpan.Zero)],
            ReceiveBytesMax = 1000,
            FailureDelay = TimeSpan.FromSeconds(1),
        };
        var accounts = new ScramAccountFinder(new MetadataCache(), static () => Task.FromResult(MetadataImage.Empty), null, scheduler);
        IAuthentication login = new SaslAuthenticator(options, accounts, scheduler, NullLogger.Instance).Begin(
            new ScriptedConnection([], 0)
        );
        Assert.True(await login.SelectAsync(new SaslHandshakeRequest { Mechanism = "PLAIN" }, 1, new SaslHandshakeResponse()));
        var response = new SaslAuthenticateResponse();
        Task<bool> isOpen = login
            .AuthenticateAsync(new SaslAuthenticateRequest { AuthBytes = "\0alice\0secret"u8.ToArray() }, response)
            .AsTask();
        Assert.False(isOpen.IsCompleted);
        scheduler.EndDelays();
        Assert.False(await isOpen);
        Assert.Equal(ErrorCode.SaslAuthenticationFailed, (ErrorCode)response.ErrorCode);
    }

    [Fact]
    public async Task A_refused_access_token_is_logged_once_whether_or_not_the_client_asks_for_the_reason()
    {
        List<string> lines = [];
        var scheduler = new ManualScheduler();
        var options = new SaslListenerOptions
        {
            Listener = "A",
            Mechanisms = [new SaslMechanismOptions("OAUTHBEARER", [], TimeSpan.Zero)],
            ReceiveBytesMax = 1000,
            FailureDelay = TimeSpan.Zero,
        };
        var accounts = new ScramAccountFinder(new MetadataCache(), static () => Task.FromResult(MetadataImage.Empty), null, scheduler);
        IAuthentication login = new SaslAuthenticator(options, accounts, scheduler, new BrokerLines(lines, "1")).Begin(
            new ScriptedConnection([], 0)
        );
        Assert.True(await login.SelectAsync(new SaslHandshakeRequest { Mechanism = "OAUTHBEARER" }, 1, new SaslHandshakeResponse()));

        Assert.True(
            await login.AuthenticateAsync(
                new SaslAuthenticateRequest { AuthBytes = "n,,\u0001auth=Bearer a.b.c\u0001\u0001"u8.ToArray() },
                new SaslAuthenticateResponse()
            )
        );
        Assert.Contains("refused a login from", Assert.Single(lines), StringComparison.Ordinal);

        Assert.False(await login.AuthenticateAsync(new SaslAuthenticateRequest { AuthBytes = [1] }, new SaslAuthenticateResponse()));
        Assert.Single(lines);
    }
}
