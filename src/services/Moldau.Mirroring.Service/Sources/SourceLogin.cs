using Moldau.Broker;
using Moldau.Client;
using Moldau.Client.Security;
using Moldau.Security.Sasl.Jaas;

namespace Moldau.Mirroring.Service.Sources;

/// <summary>Turns the properties of a source into the options of a client, with the secrets of a node.</summary>
/// <param name="stored">The properties in the definition.</param>
/// <param name="secrets">What the node allows.</param>
/// <param name="nodeId">The id of the node, for messages.</param>
internal sealed class SourceLogin(IReadOnlyDictionary<string, string> stored, AllowedSecrets secrets, int nodeId)
{
    /// <summary>Returns the login of a mirror on a node.</summary>
    public static SourceLogin Of(MirrorDefinition definition, BrokerNode node)
    {
        string allowed = node.Options.FileValues().GetValueOrDefault(AllowedSecrets.Key, "");
        string[] entries = allowed.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        return new SourceLogin(definition.SourceConfig, new AllowedSecrets(entries), node.Options.NodeId);
    }

    /// <summary>Returns the properties with the secrets in the place of the references. The files that they name are allowed.</summary>
    /// <exception cref="MirrorException">The properties are invalid, or refer to what this node does not allow or have.</exception>
    public KafkaProperties Resolve() =>
        new(stored.Select(each => KeyValuePair.Create(each.Key, Named(each.Key, () => ResolveProperty(each.Key, each.Value.Trim())))));

    /// <summary>Returns options with which each new connection reads the password and the files again, since they may be rotated.</summary>
    /// <inheritdoc cref="Resolve"/>
    public ClientOptions ApplyTo(ClientOptions options)
    {
        KafkaProperties properties = Resolve();
        // A busy broker needs seconds for the round trips of TLS and SASL, which count as connecting.
        if (Named("the source's properties", properties.ToSecurity).Protocol != SecurityProtocol.Plaintext)
            options = options with { ConnectTimeout = options.ConnectTimeout * 2, OperationTimeout = options.OperationTimeout * 3 };
        options = properties.ApplyTo(options);
        (TlsOptions tls, SaslOptions sasl) = (options.Security.Tls, options.Security.Sasl);
        JaasEntry? login = sasl.ReadLogin();
        if (PasswordOf(sasl) is not null)
            sasl = sasl with
            {
                UserName = sasl.UserName ?? login?.Option("username") ?? login?.Option("clientId"),
                IsToken = "true".Equals(login?.Option("tokenauth"), StringComparison.OrdinalIgnoreCase),
                Password = null,
                PasswordProvider = _ => Task.FromResult(PasswordOf(Resolve().ToSecurity().Sasl) ?? ""),
            };
        return options with { Security = options.Security with { Tls = tls with { ReadFile = secrets.ReadFile }, Sasl = sasl } };
    }

    private static string? PasswordOf(SaslOptions sasl) =>
        sasl.Password ?? (sasl.ReadLogin() is { } login ? login.Option("password") ?? login.Option("clientSecret") : null);

    private string ResolveProperty(string key, string value)
    {
        if (key != SourceKeys.Jaas || value.Length == 0)
            return ResolveValue(key, value);
        JaasEntry login = JaasText.ParseEntry(SecretReference.Parse(value) is { } whole ? secrets.Read(whole) : value);
        return JaasText.Write(
            login with
            {
                Options = login.Options.ToDictionary(static each => each.Key, each => ResolveValue(each.Key, each.Value)),
            }
        );
    }

    private string ResolveValue(string name, string value)
    {
        if (SourceKeys.IsLocation(name) && value.Length > 0)
            return Allowed(value);
        if (name == SourceKeys.TokenEndpoint && Uri.TryCreate(value, UriKind.Absolute, out Uri? url) && url.IsFile)
            return Allowed(url.LocalPath) == url.LocalPath ? value : throw new IOException($"{url.LocalPath} is not a canonical path");
        (string open, string secret) = SourceProperties.Split(name, value);
        return (SourceKeys.IsSecret(name) || SourceKeys.IsCertificates(name)) && SecretReference.Parse(secret) is { } reference
            ? open + secrets.Read(reference)
            : value;
    }

    // Without '..', which the system would apply after a link, and so reach another file than the one that was checked.
    private string Allowed(string path)
    {
        secrets.ReadFile(path);
        return Path.GetFullPath(path);
    }

    private T Named<T>(string what, Func<T> resolve)
    {
        try
        {
            return resolve();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            throw MirrorException.Invalid($"broker {nodeId} cannot use {what}: {e.Message}");
        }
    }
}
