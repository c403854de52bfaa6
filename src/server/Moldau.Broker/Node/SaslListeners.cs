using Moldau.Broker.Configuration;
using Moldau.Broker.Node.Parts;
using Moldau.Broker.Quorum;
using Moldau.Broker.Requests.Authentication;
using Moldau.Broker.Requests.Authentication.Kerberos;
using Moldau.Configuration;
using Moldau.Metadata.Configuration;
using Moldau.Security.Sasl;

namespace Moldau.Broker.Node;

/// <summary>Creates the authenticators of the listeners that use SASL, and applies changes of the configuration to them.</summary>
internal sealed class SaslListeners
{
    private readonly NodeContext node;
    private readonly ScramAccountFinder accounts;
    private readonly Dictionary<SaslAuthenticator, KeyWatch> watches = [];

    public SaslListeners(NodeContext node, RaftNode raft)
    {
        this.node = node;
        accounts = new ScramAccountFinder(
            node.Metadata,
            raft.ReadCredentialsAsync,
            LoginsPart.SecretsOf(node.Options),
            node.Scheduler,
            () => raft.Status.HasCaughtUp(node.Metadata.Image.Provenance)
        );
        node.DynamicConfig.WhenChanged(next => Apply(next.Values));
        node.DynamicConfig.CheckChanges(next =>
            Task.FromResult(watches.Keys.Select(one => ObjectionOf(one.Options, next)).FirstOrDefault(static found => found is not null))
        );
    }

    public IAuthenticator Create(string listener)
    {
        var created = new SaslAuthenticator(
            SaslListenerOptions.From(node.DynamicConfig.Current.Values, listener),
            accounts,
            node.Scheduler,
            node.Logger
        );
        Keytab.Use(created.Options);
        watches[created] = new KeyWatch(created);
        ReportTokens(null, created);
        return created;
    }

    /// <summary>Stops checking keys. Does not wait for an issuer that hangs.</summary>
    public void Stop()
    {
        foreach (KeyWatch watch in watches.Values)
            _ = watch.StopAsync();
    }

    private static string? ObjectionOf(SaslListenerOptions now, ConfigValues values)
    {
        try
        {
            return SaslListenerOptions.From(values, now.Listener).LacksTokenKeys && !now.LacksTokenKeys
                ? throw ConfigException.Missing(
                    OAuthKeys.SaslOauthbearerJwksEndpointUrl.Name,
                    $"OAUTHBEARER cannot check access tokens without the keys of their issuer; set them in the node's configuration, or for development {SaslKeys.SaslServerCallbackHandlerClass.Name}={SaslServerHandlers.UnsecuredTokens}"
                )
                : null;
        }
        catch (ConfigException e)
        {
            return $"listener {now.Listener}: {e.Message}";
        }
    }

    private void ReportTokens(SaslListenerOptions? before, SaslAuthenticator authenticator)
    {
        SaslListenerOptions now = authenticator.Options;
        if (KeyWatch.IsNeeded(now) && (before is null || !KeyWatch.IsNeeded(before)))
            watches[authenticator].Wake();
        if (AcceptsUnsecured(now) && !AcceptsUnsecured(before))
            node.Logger.UnsecuredTokensAccepted(now.Listener);

        static bool AcceptsUnsecured(SaslListenerOptions? options) =>
            options?.Find(SaslMechanisms.OAuthBearer) is { Tokens: null, AcceptsUnsecuredTokens: true };
    }

    private void Apply(ConfigValues values)
    {
        foreach (SaslAuthenticator authenticator in watches.Keys)
        {
            try
            {
                SaslListenerOptions before = authenticator.Options;
                authenticator.Options = SaslListenerOptions.From(values, before.Listener);
                ReportTokens(before, authenticator);
            }
            catch (ConfigException e)
            {
                node.Logger.SaslNotReconfigured(authenticator.Options.Listener, e.Message);
            }
        }
    }
}
