using System.Text;

namespace Moldau.Metadata.Configuration;

/// <summary>Generates the documentation page of the configuration keys from their declarations.</summary>
public static class ConfigMarkdown
{
    private const string Introduction = """
        # Configuration reference

        Moldau knows every key of Apache Kafka 4.4, with the same name, type, default and range. This page is generated from the declarations in
        `src/server/Moldau.Metadata/Configuration` and `src/server/Moldau.Hosting/Services`; a test fails when it is out of date, and says
        how to update it.

        A value can be set in several places. In order of precedence:

        1. dynamically for one broker
        2. dynamically for all brokers
        3. on the command line: `--set key=value`
        4. in the file: `moldau start --config FILE`, in Java's properties format
        5. the default below

        Values that are set on a topic or group take precedence over all of these.

        ## Files

        - The encoding may be UTF-8, UTF-16 or Latin-1, with any line endings.
        - An unknown key that differs from a known one by one or two letters is an error. Other unknown keys are ignored; one warning lists them.
        - `listener.name.NAME.KEY` sets a key for one listener. Apache Kafka reads it only with the name in lower case, Moldau in any letter case. An unknown listener, mechanism or key in such a name is an error. A listener that is only in `listener.security.protocol.map` may be one of other nodes: its keys are ignored with a warning.
        - `${name:path:key}` in a value refers to a [value from another source](#values-from-other-sources). References in dynamic values are not resolved.

        ## Values from other sources

        `config.providers` names the providers, and `config.providers.NAME.class` sets the class of each. A reference that cannot be resolved is an error.

        | class, in `org.apache.kafka.common.config.provider` | reference | value | parameter `config.providers.NAME.param.` |
        |---|---|---|---|
        | `EnvVarConfigProvider` | `${env:DATA}` | an environment variable | `allowlist.pattern`: a regular expression for the names that may be read |
        | `FileConfigProvider` | `${file:/etc/kafka/secrets.properties:password}` | a key of a properties file | `allowed.paths`: files and directories that may be read |
        | `DirectoryConfigProvider` | `${dir:/run/secrets:password}` | the content of a file in a directory | `allowed.paths` |

        ## How to read the tables

        - *changes*: `restart`: in the file only; `broker`: also dynamically, for one broker; `cluster`: also dynamically, for one broker or all. For one listener, only `ssl.key.password`, the keys that begin with `ssl.keystore.`, `max.connections` and `max.connection.creation.rate` can be changed dynamically. `listeners`, `listener.security.protocol.map`, `ssl.client.auth` and `sasl.kerberos.principal.to.local.rules` need a restart all the same.
        - *falls back to*: the broker keys that apply when a topic or group key is not set.
        - *No effect*: Moldau accepts the key with a warning and does not need it. *Not yet*: Moldau accepts the key with a warning, but does not support its feature yet.
        - *Internal*: Kafka leaves the key out of its documentation.

        """;

    private const string RemoteLogTopicNote =
        "These keys are set in the file of a node with the prefix `rlmm.config.`. Other keys with that prefix, such as those of Kafka's "
        + "inner clients, have no effect: the node reads and writes `__remote_log_metadata` with its connections between brokers.";

    /// <summary>Returns the page.</summary>
    /// <param name="node">The keys of a node, with those of the built-in services.</param>
    public static string Write(ConfigCatalog node)
    {
        var page = new StringBuilder(Introduction);
        Catalog(page, node, "Node", "changes", Changes);
        Catalog(page, ConfigCatalog.Authorizer, "Authorizer", "changes", Changes);
        Catalog(page, ConfigCatalog.RemoteLogTopic, "Metadata of tiered segments", "changes", Changes, RemoteLogTopicNote);
        foreach (KeySection section in node.Sections)
        {
            if (section.Appendix is var (title, note, catalog))
                Catalog(page, catalog, title, "changes", Changes, note);
        }

        Catalog(page, ConfigCatalog.Topic, "Topic", "falls back to", Fallback);
        Catalog(page, ConfigCatalog.Group, "Group", "falls back to", Fallback);
        Catalog(page, ConfigCatalog.ClientMetrics, "Client metrics subscription", "falls back to", Fallback);
        return page.ToString().ReplaceLineEndings("\n");
    }

    private static void Catalog(
        StringBuilder page,
        ConfigCatalog catalog,
        string title,
        string column,
        Func<ConfigKey, string> cell,
        string? note = null
    )
    {
        page.AppendLine().AppendLine($"## {title}");
        if (note is not null)
            page.AppendLine().AppendLine(note);
        foreach (KeySection section in catalog.Sections)
        {
            page.AppendLine();
            if (catalog.Sections.Count > 1)
                page.AppendLine($"### {section.Title}").AppendLine();
            page.AppendLine($"| key | type | default | allowed | {column} | |").AppendLine("|---|---|---|---|---|---|");
            foreach (ConfigKey key in section.Keys)
                page.AppendLine(Row(key, cell(key)));
        }
    }

    private static string Row(ConfigKey key, string cell)
    {
        string note = key.Effect switch
        {
            KeyEffect.None => "*No effect.* ",
            KeyEffect.NotYet => "*Not yet.* ",
            _ => "",
        };
        if (key.IsInternal)
            note += "*Internal.* ";
        return $"| `{key.Name}` | {key.Type.ToString().ToLowerInvariant()} | {Default(key)} | {Escape(key.ValidText ?? "")} | {cell} | {note}{Escape(key.Documentation)} |";
    }

    private static string Default(ConfigKey key) =>
        key switch
        {
            { IsRequired: true } => "required",
            { DefaultText: null } => "",
            { DefaultText: "" } => "empty",
            _ => $"`{Escape(key.DefaultText)}`",
        };

    private static string Changes(ConfigKey key) =>
        key.UpdateMode switch
        {
            UpdateMode.PerBroker => "broker",
            UpdateMode.ClusterWide => "cluster",
            _ => "restart",
        };

    private static string Fallback(ConfigKey key) => string.Join(", ", key.BrokerKeys.Select(name => $"`{name}`"));

    private static string Escape(string text) => text.Replace("|", "\\|", StringComparison.Ordinal);
}
