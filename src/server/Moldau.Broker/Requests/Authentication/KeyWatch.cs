using Moldau.Broker.Configuration;
using Moldau.Runtime;
using Moldau.Security.Sasl;

namespace Moldau.Broker.Requests.Authentication;

/// <summary>
/// Checks that a listener with OAUTHBEARER has keys, also while no client authenticates. The doctor reports the messages for as long as
/// they are repeated.
/// </summary>
internal sealed class KeyWatch(SaslAuthenticator authenticator) : BackgroundLoop(authenticator.Scheduler, "keys of access tokens")
{
    public static bool IsNeeded(SaslListenerOptions options) =>
        options.LacksTokenKeys || options.Find(SaslMechanisms.OAuthBearer)?.Tokens is not null;

    protected override async Task<NextTurn> TurnAsync(CancellationToken stopped)
    {
        await authenticator.CheckKeysAsync();
        return IsNeeded(authenticator.Options) ? NextTurn.Within(Limits.RepeatedWarning) : NextTurn.WhenWoken;
    }
}
