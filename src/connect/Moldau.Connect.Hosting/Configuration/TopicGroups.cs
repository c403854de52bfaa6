using Moldau.Client.Admin;
using Moldau.Connect.Configuration;
using Moldau.Connect.Java;

namespace Moldau.Connect.Hosting.Configuration;

/// <summary>Represents the keys with which a source creates topics (KIP-158). Immutable.</summary>
internal sealed class TopicGroups
{
    public const string Prefix = "topic.creation.";

    private const string DefaultPrefix = Prefix + "default.";

    private readonly Group[] groups;
    private readonly Group others;

    private TopicGroups(ConnectConfig config)
    {
        groups = [.. config.GetList(Prefix + "groups").Select(alias => new Group(config, $"{Prefix}{alias}."))];
        others = new(config, DefaultPrefix);
    }

    /// <summary>Returns the keys of a connector, or null if it has none.</summary>
    public static TopicGroups? Read(ConnectConfig config) =>
        config.WithPrefix(Prefix).Keys.Any(static key => key != "enable") ? new(config) : null;

    /// <summary>Returns how a topic is created: by the first group that includes it, or by the default group.</summary>
    public NewTopic Define(string topic) => groups.FirstOrDefault(group => group.Includes(topic), others).Define(topic);

    private sealed class Group(ConnectConfig config, string prefix)
    {
        private readonly JavaRegex[] included = Patterns(config, prefix + "include");
        private readonly JavaRegex[] excluded = Patterns(config, prefix + "exclude");
        private readonly int partitions = Number(config, prefix, "partitions");
        private readonly int replicas = Number(config, prefix, "replication.factor");
        private readonly Dictionary<string, string> configs = config
            .WithPrefix(prefix)
            .Where(static pair => pair.Key is not ("include" or "exclude" or "partitions" or "replication.factor"))
            .ToDictionary();

        public bool Includes(string topic) => included.Any(each => each.Matches(topic)) && !excluded.Any(each => each.Matches(topic));

        public NewTopic Define(string topic) => new(topic, partitions, (short)replicas) { Configs = configs };

        private static JavaRegex[] Patterns(ConnectConfig config, string key) =>
            [.. config.GetList(key).Select(static pattern => new JavaRegex(pattern))];

        private static int Number(ConnectConfig config, string prefix, string key) =>
            Array.Find([prefix + key, DefaultPrefix + key], config.IsSet) is { } set ? config.GetInt(set) : -1;
    }
}
