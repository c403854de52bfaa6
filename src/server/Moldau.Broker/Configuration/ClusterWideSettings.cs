using System.Security.Cryptography;
using System.Text;
using Moldau.Configuration;
using Moldau.Insight;
using Moldau.Metadata.Configuration;

namespace Moldau.Broker.Configuration;

/// <summary>
/// Turns a configuration into what other nodes may learn of it, and adds what they have told to one
/// (docs/design/services.md#inherited-settings).
/// </summary>
internal static class ClusterWideSettings
{
    private static readonly ConfigKey<string?>[] PrefixKeys =
    [
        RemoteStorageKeys.RemoteLogStorageManagerImplPrefix,
        RemoteStorageKeys.RemoteLogMetadataManagerImplPrefix,
    ];

    // A relative path means nothing to another process.
    private static readonly string[] PathKeys = [MoldauKeys.Store.Name, BackupConfigKeys.Origins.Name, "rsm.config.storage.root"];

    // They decide whether the objects of a broker are encrypted, who can read them, and how safe they are.
    private static readonly string[] ObjectKeys =
    [
        "rsm.config.storage.s3.storage.class",
        "rsm.config.storage.s3.server.side.encryption",
        "rsm.config.storage.s3.sse.kms.key.id",
        "rsm.config.storage.azure.encryption.scope",
    ];

    /// <summary>Returns the report of a node.</summary>
    /// <param name="node">Its configuration, with what it has inherited.</param>
    /// <param name="store">The address of its store; null without one.</param>
    public static SettingsReport Report(NodeOptions node, string? store) =>
        new() { Inheritable = Inheritable(node), Compared = Compared(node, store) };

    /// <summary>Returns a configuration with the inherited keys of a group. Its own keys take precedence.</summary>
    /// <exception cref="ConfigException">A value is invalid, or the configuration lacks the secret of the group.</exception>
    public static ConfigValues With(ConfigValues values, SettingGroup group, IReadOnlyDictionary<string, string> inherited)
    {
        // Each broker saves the metadata. One without the secret would remove the users from the backup.
        if (group.Secret is { } secret && inherited.ContainsKey(secret.Name) && !values.Has(secret))
            throw ConfigException.Missing(secret.Name, "the other brokers have one, and secrets are not inherited");
        Dictionary<string, string> all = new(values.Given.Concat(values.Others), StringComparer.Ordinal);
        foreach (string key in group.Keys.Where(inherited.ContainsKey))
            all.TryAdd(OwnName(values, key), inherited[key]);
        return ConfigValues.Parse(values.Catalog, all);
    }

    /// <summary>Returns whether a configuration leaves the store open, and names other nodes from which it could come.</summary>
    public static bool MayInheritStore(IReadOnlyDictionary<string, string> given) =>
        !given.ContainsKey(SettingGroup.Store.Switch.Name) && HasPeers(given);

    /// <summary>Returns whether a configuration is that of a broker in a cluster of several nodes.</summary>
    public static bool HasPeers(IReadOnlyDictionary<string, string> given) =>
        given.GetValueOrDefault(NodeKeys.ProcessRoles.Name)?.Trim() switch
        {
            "broker" => true,
            "controller" => false,
            _ => (
                given.GetValueOrDefault(QuorumKeys.ControllerQuorumVoters.Name)
                + given.GetValueOrDefault(QuorumKeys.ControllerQuorumBootstrapServers.Name)
            ).Contains(',', StringComparison.Ordinal),
        };

    private static Dictionary<string, string> Inheritable(NodeOptions node)
    {
        ConfigValues values = node.Values;
        Dictionary<string, string> found = new(StringComparer.Ordinal);
        foreach (SettingGroup group in node.SettingGroups.Where(group => group.IsOn(values)))
        {
            foreach (string key in group.Keys)
            {
                string own = OwnName(values, key);
                if ((values.Given.GetValueOrDefault(own) ?? values.Others.GetValueOrDefault(own))?.Trim() is { Length: > 0 } text)
                    found[key] = PathKeys.Contains(key) ? Absolute(key, text) : text;
            }

            if (group.Secret is { } secret && values.Has(secret))
                found[secret.Name] = SettingsReport.Present;
        }

        return found;
    }

    private static Dictionary<string, string> Compared(NodeOptions node, string? store)
    {
        ConfigValues values = node.Values;
        Dictionary<string, string> found = new(StringComparer.Ordinal);
        foreach (SettingGroup group in node.SettingGroups.Where(group => group.IsOn(values)))
        {
            // The address stands for the keys of the store, which can name it in several ways.
            foreach (string name in group == SettingGroup.Store ? [group.Switch.Name] : group.Keys)
            {
                if (values.Catalog.TryGet(name, out ConfigKey? key) && values.Text(key) is { } text)
                    found[name] = PathKeys.Contains(name) ? Absolute(name, text) : text;
            }

            if (group.Secret is { } secret && values.Has(secret))
                found[secret.Name] = SettingsReport.Present;
        }

        if (store is not null)
            found[MoldauKeys.Store.Name] = store;
        if (values.Get(BackupConfigKeys.Enable))
            AddBackup(found, values);
        foreach (ServiceSettings service in node.Services)
            service.Compare?.Invoke(values, found);
        return found;
    }

    private static void AddBackup(Dictionary<string, string> found, ConfigValues values)
    {
        // Under a name of its own, since earlier releases report only that the secret is set.
        if (values.Get(BackupConfigKeys.Secret) is { } secret)
            found[$"{BackupConfigKeys.Secret.Name} (fingerprint)"] = FingerprintOf(secret.Trim());
        foreach (string key in ObjectKeys)
            found[key] = values.Others.GetValueOrDefault(OwnName(values, key))?.Trim() is { Length: > 0 } text ? text : "(not set)";
    }

    // 24 bits tell two secrets apart, and are too few to confirm a guess.
    private static string FingerprintOf(string secret) =>
        Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), "fingerprint"u8), 0, 3);

    private static string OwnName(ConfigValues values, string key) =>
        Array.Find(PrefixKeys, prefix => key.StartsWith(prefix.Default!, StringComparison.Ordinal)) is { } found
            ? values.Get(found) + key[found.Default!.Length..]
            : key;

    private static string Absolute(string key, string text) =>
        string.Join(
            ',',
            (key == BackupConfigKeys.Origins.Name ? text.Split(',', StringSplitOptions.RemoveEmptyEntries) : [text]).Select(static place =>
                place.Contains("://", StringComparison.Ordinal) ? place : Path.GetFullPath(place)
            )
        );
}
