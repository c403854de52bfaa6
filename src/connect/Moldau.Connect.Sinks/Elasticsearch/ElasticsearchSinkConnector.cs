namespace Moldau.Connect.Sinks.Elasticsearch;

/// <summary>Writes records as documents of Elasticsearch or OpenSearch. It reads the configuration of Confluent's sink.</summary>
internal sealed class ElasticsearchSinkConnector : SinkConnector
{
    private static readonly ConfigDef Keys = new ConfigDef()
        .Require("connection.url", ConfigType.List, "The addresses of nodes, which are tried in turn.", CheckAddresses)
        .Define("connection.username", ConfigType.String, null, "The user.")
        .Define("connection.password", ConfigType.Password, null, "The password.")
        .Define("connection.compression", ConfigType.Boolean, "false", "Whether requests are compressed with gzip.")
        .Define("connection.timeout.ms", ConfigType.Int, "10000", "The time for connecting.", ConfigDef.Between(1))
        .Define("read.timeout.ms", ConfigType.Int, "90000", "The time for a request.", ConfigDef.Between(1))
        .Choose("elastic.security.protocol", "PLAINTEXT", ["PLAINTEXT", "SSL"], "SSL demands addresses with https.")
        .Define(ConnectionSettings.TruststoreKey, ConfigType.String, null, "A PEM file with the CAs to trust instead of the machine's.")
        .Choose("elastic.https.ssl.truststore.type", "PEM", ["PEM"], "The format of that file. keytool -list -rfc converts Java's.")
        .Define("batch.size", ConfigType.Int, "2000", "The most records in one bulk request.", ConfigDef.Between(1))
        .Define("bulk.size.bytes", ConfigType.Int, "5242880", "The bytes at which a bulk request is full, or -1.", ConfigDef.Between(-1))
        .Define(
            "max.retries",
            ConfigType.Int,
            "5",
            "How often refused documents are sent again before the task pauses.",
            ConfigDef.Between(0)
        )
        .Define(
            "retry.backoff.ms",
            ConfigType.Long,
            "100",
            "The pause before the first of these retries. It doubles, up to 10 s.",
            ConfigDef.Between(0)
        )
        .Define("key.ignore", ConfigType.Boolean, "false", "Whether the id of a document is topic+partition+offset, instead of the key.")
        .Define("topic.key.ignore", ConfigType.List, "", "The topics for which key.ignore is true.")
        .Define(
            "schema.ignore",
            ConfigType.Boolean,
            "false",
            "Whether the index guesses its mapping, instead of getting one from the schema."
        )
        .Define("topic.schema.ignore", ConfigType.List, "", "The topics for which schema.ignore is true.")
        .Define(
            "compact.map.entries",
            ConfigType.Boolean,
            "true",
            "Whether a map with string keys is an object, instead of an array of keys and values."
        )
        .Choose("write.method", "insert", ["insert", "upsert"], "Whether a record replaces its document, or is merged into it.")
        .Choose("behavior.on.null.values", "fail", ["fail", "ignore", "delete"], "What a tombstone does.")
        .Choose(
            "behavior.on.malformed.documents",
            "fail",
            ["fail", "warn", "ignore"],
            "Whether a document that the index refuses is skipped, also without errors.tolerance=all."
        )
        .Define(
            "drop.invalid.message",
            ConfigType.Boolean,
            "false",
            "Whether a record that cannot become a document is skipped, also without errors.tolerance=all."
        )
        .Define(
            SearchSettings.LossyKey,
            ConfigType.List,
            "",
            "The fields whose type in the index may change a value, as paths with dots, or *."
        )
        .Include(UnavailableValue.Config)
        .Refuse("data.stream.type", "none", "Write to an index or an alias.")
        .Refuse("data.stream.dataset", null, "Write to an index or an alias.")
        .Refuse("external.resource.usage", "DISABLED", "Name the index or alias with the transformation RegexRouter.")
        .Refuse("external.version.header", null, "The version of a document is the offset of its record.")
        .Refuse("elastic.https.ssl.keystore.location", null, "Log in with connection.username and connection.password.")
        .Refuse("kerberos.user.principal", null, "Log in with connection.username and connection.password.")
        .Refuse("proxy.host", null, "Set HTTPS_PROXY for the worker.")
        .Ignore("Elasticsearch has had no types since version 7.", "type.name")
        .Ignore("An index is created with its first record.", "auto.create.indices.at.start")
        .Ignore(
            "A task sends one request at a time, and at once, which keeps the order of each key.",
            "flush.synchronously",
            "flush.timeout.ms",
            "linger.ms",
            "max.in.flight.requests",
            "max.buffered.records",
            "max.connection.idle.time.ms"
        );

    public override ConfigDef Config => Keys;

    public override SinkTask CreateTask() => new ElasticsearchSinkTask();

    public override ValueTask<IReadOnlyList<ConfigProblem>> ValidateAsync(
        ConnectConfig config,
        IConnectorContext context,
        CancellationToken cancellation
    ) =>
        SinkChecks.Collect(() =>
        {
            SearchSettings settings = new(config);
            settings.Connection.Check();
            if (settings.DeletesNothing)
                return
                [
                    new(
                        "behavior.on.null.values",
                        "a tombstone deletes nothing with key.ignore=true, because no document has its key as id",
                        IsWarning: true
                    ),
                ];
            return [];
        });

    private static string? CheckAddresses(object urls) =>
        ((IReadOnlyList<string>)urls).All(static text =>
            Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url is { Scheme: "http" or "https", UserInfo: "", Query: "" }
        )
            ? null
            : "expected http://HOST:PORT or https://HOST:PORT; the login belongs in connection.username and connection.password";
}
