using System.Net;
using System.Text.RegularExpressions;
using Moldau.Client;
using Moldau.Client.Security;
using Moldau.Security.Sasl;
using Moldau.Security.Sasl.Jaas;
using Moldau.Security.Tls;

namespace Moldau.Mirroring;

/// <summary>
/// Checks the client properties of a source: each has an effect, and each secret is a <see cref="SecretReference"/>. Pure. No message
/// quotes a secret.
/// </summary>
internal static partial class SourceProperties
{
    // Half of a definition. A bundle of all public CAs is larger, and stays a file.
    private const int InlinedLengthMax = 32 << 10;

    /// <summary>Returns the properties to store in a definition, and a warning for those that are left out.</summary>
    /// <param name="properties">The properties as the user has written them.</param>
    /// <param name="readLocalFile">
    /// Reads a file of the user's machine; returns null or throws an <see cref="IOException"/> if there is none. The certificates of a
    /// truststore that it can read are stored in the definition. Other paths are those of the nodes.
    /// </param>
    /// <param name="hasRegistry">Whether schemas are copied from a registry's URL.</param>
    /// <exception cref="MirrorException">A property is invalid, not supported, or a secret.</exception>
    public static (IReadOnlyDictionary<string, string> Properties, IReadOnlyList<string> Warnings) Prepare(
        IEnumerable<KeyValuePair<string, string>> properties,
        Func<string, byte[]?> readLocalFile,
        bool hasRegistry = true
    )
    {
        SortedDictionary<string, string> kept = new(StringComparer.Ordinal);
        foreach ((string key, string value) in properties)
            kept[key] = value.Trim();
        List<string> warnings = [];
        foreach (IGrouping<string, string> unused in Unused(kept, hasRegistry))
        {
            warnings.Add($"ignored, since {unused.Key}: {string.Join(", ", unused)}");
            foreach (string key in unused)
                kept.Remove(key);
        }

        InlineTrustStore(kept, "", readLocalFile, warnings);
        InlineTrustStore(kept, SourceKeys.RegistryPrefix, readLocalFile, warnings);
        CheckValues(kept);
        // Comments and repeated options, in which a former password may remain, are left out.
        if (LoginIn(kept) is { } login)
            kept[SourceKeys.Jaas] = JaasText.Write(login);
        return (kept, warnings);
    }

    /// <summary>Refuses a definition that contains a secret, or a property that <see cref="Prepare"/> refuses or leaves out.</summary>
    /// <exception cref="MirrorException">The definition is refused.</exception>
    public static void Check(MirrorDefinition definition)
    {
        if (definition.From.Contains('@', StringComparison.Ordinal))
            throw MirrorException.Invalid($"the source must be HOST:PORT[,HOST:PORT...]; credentials belong in {SourceKeys.Jaas}");
        foreach (string url in definition.Schemas?.Url?.Split(',') ?? [])
            CheckUrl("the schema registry's URL", url, SourceKeys.RegistryLogin);
        if (Unused(definition.SourceConfig, definition.Schemas?.Url is not null).FirstOrDefault() is { } unused)
            throw MirrorException.Invalid($"remove from the source's properties, since {unused.Key}: {string.Join(", ", unused)}");
        CheckValues(definition.SourceConfig);
        if (definition.SourceConfig.ContainsKey(SourceKeys.RegistryLogin) && definition.SourceConfig.ContainsKey(SourceKeys.RegistryToken))
            throw MirrorException.Invalid($"set either {SourceKeys.RegistryLogin} or {SourceKeys.RegistryToken}, not both");
        if (
            definition.Schemas?.Url?.Contains("https://", StringComparison.OrdinalIgnoreCase) == false
            && definition.SourceConfig.Keys.Any(static key => key.StartsWith(SourceKeys.RegistryPrefix, StringComparison.Ordinal))
        )
            throw MirrorException.Invalid($"{SourceKeys.RegistryPrefix}ssl.* needs a registry's URL that begins with https://");
    }

    /// <summary>Returns the login module; null if there is none, or if all of it is a reference.</summary>
    /// <exception cref="MirrorException">It is malformed.</exception>
    public static JaasEntry? LoginIn(IReadOnlyDictionary<string, string> properties)
    {
        if (properties.GetValueOrDefault(SourceKeys.Jaas)?.Trim() is not { Length: > 0 } text || SecretReference.Parse(text) is not null)
            return null;
        try
        {
            return JaasText.ParseEntry(text);
        }
        catch (FormatException e)
        {
            throw MirrorException.Invalid($"{SourceKeys.Jaas}: {e.Message}; a reference needs quotes, as in password=\"${{env:NAME}}\"");
        }
    }

    /// <summary>Splits the value of a secret into what is public, which is the user of a registry, and the rest.</summary>
    public static (string Public, string Secret) Split(string name, string value)
    {
        int end = name == SourceKeys.RegistryLogin && !value.StartsWith('$') ? value.IndexOf(':', StringComparison.Ordinal) + 1 : 0;
        return (value[..end], value[end..]);
    }

    private static ILookup<string, string> Unused(IReadOnlyDictionary<string, string> properties, bool hasRegistry)
    {
        ClientSecurity security = SecurityOf(properties);
        return (
            from each in properties
            let reason = SourceKeys.WhyUnused(each.Key, each.Value.Trim(), security, hasRegistry)
            where reason is not null
            select (reason, each.Key)
        ).ToLookup(static each => each.reason, static each => each.Key);
    }

    // Only the protocol and the mechanism, which decide what the other properties mean.
    private static ClientSecurity SecurityOf(IReadOnlyDictionary<string, string> properties)
    {
        ClientSecurity security = Parse(properties.Where(static each => each.Key is "security.protocol" or "sasl.mechanism"));
        string? objection = security.Sasl.Mechanism switch
        {
            _ when !security.UsesSasl => null,
            SaslMechanisms.Plain or SaslMechanisms.ScramSha256 or SaslMechanisms.ScramSha512 or SaslMechanisms.OAuthBearer => null,
            SaslMechanisms.Gssapi => "Kerberos, the default, would use the ticket cache and the keytab of the node's whole process",
            "AWS_MSK_IAM" => "MSK IAM would use the credentials of the nodes' machines",
            _ => "this mechanism is not supported",
        };
        return objection is null
            ? security
            : throw MirrorException.Invalid($"sasl.mechanism: {objection}; use PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER");
    }

    private static ClientSecurity Parse(IEnumerable<KeyValuePair<string, string>> properties)
    {
        try
        {
            return KafkaProperties.Exact(properties).ApplyTo(ClientOptions.For("source:9092")).Security;
        }
        catch (FormatException e)
        {
            throw MirrorException.Invalid(e.Message);
        }
    }

    private static void CheckValues(IReadOnlyDictionary<string, string> properties)
    {
        JaasEntry? login = LoginIn(properties);
        IReadOnlyDictionary<string, string> options = login?.Options ?? new Dictionary<string, string>();
        KeyValuePair<string, string>[] others = [.. properties.Where(static each => each.Key != SourceKeys.Jaas)];
        foreach ((string key, string value) in others)
            CheckValue("", key, value.Trim());
        foreach ((string name, string value) in options)
            CheckValue($"{SourceKeys.Jaas}: ", name, value);
        ClientSecurity security = Parse(others);
        if (security.Sasl.TokenEndpoint is { } endpoint)
            CheckUrl(SourceKeys.TokenEndpoint, endpoint, "sasl.oauthbearer.client.credentials.client.secret");
        string mechanism = security.Sasl.Mechanism;
        if (options.Keys.FirstOrDefault(name => !SourceKeys.IsOption(name, mechanism)) is { } unknown)
            throw MirrorException.Invalid($"{SourceKeys.Jaas}: the option {unknown} has no effect with {mechanism}; remove it");
        bool hasPassword = login is null
            ? properties.GetValueOrDefault(SourceKeys.Jaas)?.Trim() is { Length: > 0 }
            : options.ContainsKey("username") && options.ContainsKey("password");
        if (security.UsesSasl && mechanism != SaslMechanisms.OAuthBearer && !hasPassword)
            throw MirrorException.Invalid(
                $"{mechanism} needs {SourceKeys.Jaas}=LOGIN_MODULE required username=\"USER\" password=\"${{env:NAME}}\";"
            );
    }

    private static void CheckValue(string place, string name, string value)
    {
        bool isSecret = SourceKeys.IsSecret(name);
        (string open, string secret) = isSecret || SourceKeys.IsCertificates(name) ? Split(name, value) : (value, "");
        if (open.Contains("${", StringComparison.Ordinal))
            throw MirrorException.Invalid($"{place}{name} is no secret, and messages may show it; write the value instead of a reference");
        if (value.Length == 0 || SecretReference.Parse(secret) is not null)
            return;
        if (isSecret || secret.Contains("${", StringComparison.Ordinal))
            throw MirrorException.Invalid(
                $"{place}{name}: a mirror stores no secret. Put it on every broker, allow it in moldau.mirror.secrets, and write "
                    + "${env:NAME}, ${file:/PATH} or ${file:/PATH:KEY} as the whole value"
            );
        if (value.Contains("PRIVATE KEY", StringComparison.Ordinal))
            throw MirrorException.Invalid($"{place}{name} contains a private key; remove it, or write ssl.keystore.key=${{file:/PATH}}");
    }

    // Checked as text first, since a password with '/' or '#' makes a URL invalid, or becomes a part of its path.
    private static void CheckUrl(string name, string url, string instead)
    {
        bool isFile = name == SourceKeys.TokenEndpoint && url.StartsWith("file:", StringComparison.OrdinalIgnoreCase);
        if (!isFile && SecretInUrl().IsMatch(url))
            throw MirrorException.Invalid($"{name} contains credentials; remove them, and write {instead}=${{env:NAME}}");
        if (!Uri.TryCreate(url, UriKind.Absolute, out Uri? uri) || (isFile ? uri.IsUnc : uri.Scheme is not ("http" or "https")))
            throw MirrorException.Invalid($"{name} is not a valid URL: write https://HOST/PATH, or file:///PATH for an access token");
        bool isLinkLocal =
            IPAddress.TryParse(uri.Host, out IPAddress? address)
            && (address.IsIPv6LinkLocal || address.MapToIPv6().GetAddressBytes() is [0, 0, .., 255, 255, 169, 254, _, _]);
        if (isLinkLocal || uri.Host == "metadata.google.internal")
            throw MirrorException.Invalid($"{name} names a metadata service, and a mirror uses no credentials of the nodes' machines");
    }

    // A password that is a reference belongs to a file of the nodes.
    private static void InlineTrustStore(
        SortedDictionary<string, string> properties,
        string prefix,
        Func<string, byte[]?> readLocalFile,
        List<string> warnings
    )
    {
        string store = $"{prefix}ssl.truststore.";
        if (
            properties.GetValueOrDefault(store + "location") is not { Length: > 0 } path
            || SecretReference.Parse(properties.GetValueOrDefault(store + "password", "")) is not null
        )
            return;
        try
        {
            if (readLocalFile(path) is not { } file)
                return;
            StoreContents contents = StoreContents.Read(
                name => name.StartsWith("ssl.truststore.", StringComparison.Ordinal) ? properties.GetValueOrDefault(prefix + name) : null,
                _ => file
            );
            string pem = string.Join('\n', contents.Parse().Trusted!.Select(static each => each.ExportCertificatePem()));
            if (pem.Length > InlinedLengthMax)
            {
                warnings.Add($"{store}location={path} is too large for the definition, so every broker needs this file");
                return;
            }

            foreach (string name in (string[])["location", "password", "type"])
                properties.Remove(store + name);
            properties[store + "certificates"] = pem;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // An absolute path may be one of the nodes, which report if they cannot read it either.
            if (!Path.IsPathRooted(path))
                throw MirrorException.Invalid($"{store}location: {e.Message}");
        }
        catch (TlsStoreException e)
        {
            throw MirrorException.Invalid(prefix + e.Message);
        }
    }

    [GeneratedRegex(@"@|\$\{|[?&][^=&]*(secret|password|token|key|sig)[^=&]*=", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex SecretInUrl();
}
