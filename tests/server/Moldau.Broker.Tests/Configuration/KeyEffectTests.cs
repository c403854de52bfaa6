using System.Reflection;
using System.Text.RegularExpressions;
using Moldau.Hosting.Services;
using Moldau.Hosting.Services.Tables;
using Moldau.Metadata.Configuration;
using Moldau.Processes;

namespace Moldau.Broker.Tests.Configuration;

/// <summary>Checks the declared effect of keys: a key with an effect must be read somewhere in the source, and others must not.</summary>
public sealed class KeyEffectTests
{
    // The controller reads the first by name. The rules of the configuration read the second. The others are true without being read: the
    // content of a file shows its type.
    private static readonly string[] Exceptions =
    [
        "unclean.leader.election.enable",
        "remote.log.storage.system.enable",
        "ssl.keystore.type",
        "ssl.truststore.type",
    ];

    // The classes beside the declarations that give keys their effect.
    private static readonly string[] Readers = [nameof(GuardClasses), nameof(SchemaKeys)];

    [Fact]
    public void Only_keys_with_an_effect_are_read()
    {
        string source = Source();
        HashSet<string> read = [];
        List<(ConfigKey Key, string Place)> keys = [.. Declared()];
        // Nodes connect to each other as clients do, whose keys have the same names.
        string ofClients = Source("client", "Moldau.Client", "Security");
        foreach (
            (ConfigKey key, string place) in keys.Where(one =>
                Regex.IsMatch(source, $@"\b{Regex.Escape(one.Place)}\b")
                || ofClients.Contains($"\"{one.Key.Name}\"", StringComparison.Ordinal)
            )
        )
        {
            read.Add(Scoped(key, place));
            // The key of a topic or group that is read also reads the broker keys that it falls back to.
            if (
                place.StartsWith(nameof(TopicKeys), StringComparison.Ordinal)
                || place.StartsWith(nameof(GroupConfigKeys), StringComparison.Ordinal)
            )
                read.UnionWith(key.BrokerKeys);
            // So does a key of groups, whose broker keys also limit it.
            if (place.StartsWith(nameof(GroupConfigKeys), StringComparison.Ordinal))
                read.UnionWith(key.BrokerKeys.SelectMany(static name => new[] { name, Limit(name, "min"), Limit(name, "max") }));
        }

        List<string> wrong = [];
        foreach ((ConfigKey key, string place) in keys.Where(one => !Exceptions.Contains(one.Key.Name)))
        {
            bool isRead = read.Contains(Scoped(key, place));
            if (isRead && key.Effect != KeyEffect.InForce)
                wrong.Add($"{place} is read: take .{(key.Effect == KeyEffect.NotYet ? "NotYet" : "NoEffect")}() off its declaration");
            if (!isRead && key.Effect == KeyEffect.InForce)
                wrong.Add($"{place} is read nowhere: put .NotYet() or .NoEffect() on its declaration");
        }

        Assert.Equal(
            BuiltInServices.Keys.Keys.Count
                + ConfigCatalog.Authorizer.Keys.Count
                + ConfigCatalog.RemoteLogTopic.Keys.Count
                + TableCatalogKeys.All.Keys.Count
                + ConfigCatalog.Topic.Keys.Count
                + ConfigCatalog.Group.Keys.Count
                + ConfigCatalog.ClientMetrics.Keys.Count,
            keys.Count
        );
        Assert.Empty(wrong);
    }

    // group.share.session.timeout.ms has group.share.min.session.timeout.ms.
    private static string Limit(string brokerKey, string which)
    {
        string[] parts = brokerKey.Split('.', 3);
        return parts.Length == 3 ? $"{parts[0]}.{parts[1]}.{which}.{parts[2]}" : brokerKey;
    }

    private static IEnumerable<(ConfigKey Key, string Place)> Declared() =>
        from type in typeof(ConfigKey).Assembly.GetTypes().Concat(typeof(BuiltInServices).Assembly.GetTypes())
        where type is { IsAbstract: true, IsSealed: true }
        from field in type.GetFields(BindingFlags.Public | BindingFlags.Static)
        where field.FieldType.IsSubclassOf(typeof(ConfigKey))
        select ((ConfigKey)field.GetValue(null)!, $"{type.Name}.{field.Name}");

    // Different catalogs may have keys with the same name.
    private static string Scoped(ConfigKey key, string place) =>
        BuiltInServices.Keys.TryGet(key.Name, out ConfigKey? broker) && ReferenceEquals(broker, key) ? key.Name : place;

    private static string Source(params string[] part)
    {
        string folder = Path.Combine([RepositoryFolder.Root, "src", .. part]);
        IEnumerable<string> files = Directory
            .EnumerateFiles(folder, "*.cs", SearchOption.AllDirectories)
            .Where(file =>
                !Path.GetRelativePath(folder, file).Split(Path.DirectorySeparatorChar).Contains("obj")
                && (
                    !file.Contains(Path.Combine("Moldau.Metadata", "Configuration"), StringComparison.Ordinal)
                    || Readers.Contains(Path.GetFileNameWithoutExtension(file))
                )
            );
        return string.Join('\n', files.Select(File.ReadAllText));
    }
}
