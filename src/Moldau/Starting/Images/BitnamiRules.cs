namespace Moldau.Starting.Images;

/// <summary>
/// Applies what the entry point of <c>bitnami/kafka</c> derives from its own variables: users, certificates and defaults.
/// </summary>
internal sealed class BitnamiRules(KafkaVariables variables)
{
    /// <summary>The password of users for whom no variable has one.</summary>
    public const string DefaultPassword = "bitnami";

    private const string Origin = "Bitnami's defaults",
        ConfigFolder = "/opt/bitnami/kafka/config/",
        JaasFile = "kafka_jaas.conf",
        Mechanisms = "sasl.enabled.mechanisms",
        Modules = "org.apache.kafka.common.security";

    private static readonly (string Variable, string Key)[] Aliases =
    [
        ("KAFKA_LOGS_DIRS", "log.dirs"),
        ("KAFKA_SEGMENT_BYTES", "log.segment.bytes"),
        ("KAFKA_MAX_MESSAGE_BYTES", "message.max.bytes"),
    ];

    // The keys whose variables the image also reads without CFG_.
    private static readonly string[] Unprefixed =
    [
        "advertised.listeners",
        "auto.create.topics.enable",
        "broker.id",
        "controller.quorum.voters",
        "default.replication.factor",
        "delete.topic.enable",
        "inter.broker.listener.name",
        "listener.security.protocol.map",
        "listeners",
        "log.dirs",
        "log.flush.interval.messages",
        "log.flush.interval.ms",
        "log.retention.bytes",
        "log.retention.hours",
        "log.segment.bytes",
        "message.max.bytes",
        "node.id",
        "num.io.threads",
        "num.network.threads",
        "num.partitions",
        "num.recovery.threads.per.data.dir",
        "offsets.topic.replication.factor",
        "process.roles",
        "socket.receive.buffer.bytes",
        "socket.request.max.bytes",
        "socket.send.buffer.bytes",
        "ssl.endpoint.identification.algorithm",
        "transaction.state.log.min.isr",
        "transaction.state.log.replication.factor",
    ];

    /// <summary>The keys whose defaults need three brokers. The image starts from Kafka's sample file, in which they are 1.</summary>
    public static readonly string[] SetToOne =
    [
        "offsets.topic.replication.factor",
        "transaction.state.log.replication.factor",
        "transaction.state.log.min.isr",
        "share.coordinator.state.topic.replication.factor",
        "share.coordinator.state.topic.min.isr",
    ];

    private readonly Dictionary<(string Mechanism, string User), string> scram = [];

    /// <summary>Gets the SCRAM users of a new cluster.</summary>
    public IEnumerable<GivenUser> ScramUsers => scram.Select(static each => new GivenUser(each.Key.Mechanism, each.Key.User, each.Value));

    /// <summary>Returns whether the variable for a key counts only with <c>CFG_</c>. Those for Moldau's keys are no leftovers.</summary>
    public static bool NeedsPrefix(string key) => !Unprefixed.Contains(key) && !key.StartsWith("moldau.", StringComparison.Ordinal);

    /// <summary>
    /// Returns whether variables are meant for this image. Files for the others often have leftovers of it, which must not give them its
    /// default password.
    /// </summary>
    public static bool AreFor(KafkaVariables variables) =>
        variables.Sources.File(MountedPath(variables, "server.properties")) is not null
        || (
            !variables.RuleOutBitnami
            && (
                variables.Has("KAFKA_CFG_PROCESS_ROLES")
                || (variables.Has("KAFKA_CFG_CONTROLLER_LISTENER_NAMES") && !variables.Has("KAFKA_CONTROLLER_LISTENER_NAMES"))
                || variables.HasBitnamisUsers
                || variables.HasBitnamisZooKeeper
            )
        );

    /// <summary>Returns the path of a file in the folder that the user mounts.</summary>
    public static string MountedPath(KafkaVariables variables, string name) =>
        $"{variables.Take("KAFKA_MOUNTED_CONF_DIR")?.TrimEnd('/') ?? "/bitnami/kafka/config"}/{name}";

    /// <summary>Uses the mounted files where they are. The image copies them to the folder that the keys name.</summary>
    public void UseMountedFiles()
    {
        foreach ((string key, string value, string origin) in variables.Settings)
            if (value.StartsWith(ConfigFolder, StringComparison.Ordinal) && Find(value[ConfigFolder.Length..]) is { } path)
                variables.Set(key, path, origin);
        if (NamesOf([.. variables.Listeners], "SASL_PLAINTEXT", "SASL_SSL") is [_, ..])
            variables.Imply("moldau.jaas.config", TextOf(JaasFile), JaasFile);
    }

    /// <summary>Adds the keys.</summary>
    /// <exception cref="Moldau.Configuration.ConfigException">A variable cannot take effect.</exception>
    public void Apply()
    {
        foreach ((string variable, string key) in Aliases)
            variables.Imply(key, variables.Take(variable), variable);
        // The folder of the image's own log.
        variables.Take("KAFKA_LOG_DIR");
        Array.ForEach(SetToOne, key => variables.Imply(key, "1", Origin));
        (string Listener, string Protocol)[] listeners = [.. variables.Listeners];
        if (NamesOf(listeners, "SSL", "SASL_SSL") is [_, ..] encrypted)
            ApplyTls(encrypted);
        if (NamesOf(listeners, "SASL_PLAINTEXT", "SASL_SSL") is [_, ..] authenticated)
            ApplySasl(authenticated);
    }

    private static string[] NamesOf((string Listener, string Protocol)[] listeners, params string[] protocols) =>
        [.. listeners.Where(each => protocols.Contains(each.Protocol)).Select(static each => each.Listener)];

    private static string KeyOf(string listener, string key) => $"listener.name.{listener.ToLowerInvariant()}.{key}";

    private static string Quote(string text) =>
        $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    private string? Find(string name) =>
        Array.Find([MountedPath(variables, name), ConfigFolder + name], path => variables.Sources.File(path) is not null);

    private void ApplyTls(string[] listeners)
    {
        const string Type = "KAFKA_TLS_TYPE",
            Password = "KAFKA_CERTIFICATE_PASSWORD",
            ClientAuth = "KAFKA_TLS_CLIENT_AUTH",
            TrustStore = "KAFKA_TLS_TRUSTSTORE_FILE";
        string type = variables.Take(Type)?.ToUpperInvariant() ?? "JKS";
        if (type is not ("JKS" or "PEM"))
            throw KafkaVariables.Refuse(Type, "it must be JKS or PEM");
        string? password = variables.Take(Password),
            trusted = variables.Take(TrustStore) ?? Find($"certs/kafka.truststore.{type.ToLowerInvariant()}");
        variables.Imply("ssl.client.auth", variables.Take(ClientAuth) ?? "required", ClientAuth);
        foreach (string listener in listeners)
            variables.Imply(KeyOf(listener, "ssl.client.auth"), variables.Take($"KAFKA_TLS_{listener}_CLIENT_AUTH"), ClientAuth);
        variables.Imply("ssl.keystore.type", type, Type);
        variables.Imply("ssl.truststore.type", type, Type);
        variables.Imply("ssl.truststore.location", trusted, TrustStore);
        variables.Imply("ssl.key.password", password, Password);
        if (type == "PEM")
        {
            variables.Imply("ssl.keystore.key", TextOf("certs/kafka.keystore.key"), Type);
            variables.Imply("ssl.keystore.certificate.chain", TextOf("certs/kafka.keystore.pem"), Type);
            return;
        }

        variables.Imply(
            "ssl.keystore.location",
            Find("certs/kafka.keystore.jks") ?? MountedPath(variables, "certs/kafka.keystore.jks"),
            Type
        );
        variables.Imply("ssl.keystore.password", password, Password);
        variables.Imply("ssl.truststore.password", password, Password);
    }

    private string? TextOf(string name) => Find(name) is { } path ? variables.ReadText(path) : null;

    private void ApplySasl(string[] listeners)
    {
        variables.Imply(Mechanisms, "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512", Origin);
        string? jaas = Find(JaasFile);
        Login[] clients = Clients();
        Login broker = LoginOf("KAFKA_INTER_BROKER", "user"),
            controller = LoginOf("KAFKA_CONTROLLER", "controller_user");
        string betweenBrokers = variables["inter.broker.listener.name"] ?? variables["security.inter.broker.protocol"] ?? "INTERNAL";
        HashSet<Login> used = [];
        foreach (string listener in listeners)
        {
            bool isController = variables.ListOf("controller.listener.names").Contains(listener, StringComparer.OrdinalIgnoreCase);
            Login? own =
                isController ? controller
                : listener.Equals(betweenBrokers, StringComparison.OrdinalIgnoreCase) ? broker
                : null;
            string? ownMechanism = variables[isController ? "sasl.mechanism.controller.protocol" : "sasl.mechanism.inter.broker.protocol"];
            if (isController)
                variables.Imply(KeyOf(listener, Mechanisms), ownMechanism, Origin);
            foreach (string mechanism in variables.ListOf(isController ? KeyOf(listener, Mechanisms) : Mechanisms))
            {
                // The user of the nodes has a SCRAM credential only for the mechanism with which they connect.
                Login[] admitted =
                [
                    .. isController ? [] : clients,
                    .. own is not null && (mechanism == "PLAIN" || mechanism == ownMechanism) ? (Login[])[own] : [],
                ];
                string key = KeyOf(listener, $"{mechanism.ToLowerInvariant()}.sasl.jaas.config");
                bool isScram = mechanism.StartsWith("SCRAM-", StringComparison.Ordinal),
                    isPlain = mechanism == "PLAIN" && jaas is null && variables[key] is null;
                foreach (Login each in isScram ? admitted : [])
                    scram[(mechanism, each.User)] = each.Password;
                if (jaas is null && (isScram || isPlain))
                    variables.Imply(key, ModuleOf(isScram, own, admitted), "KAFKA_CLIENT_USERS");
                used.UnionWith(isScram || isPlain ? admitted : []);
            }
        }

        foreach (string user in used.Where(static each => each.Password == DefaultPassword).Select(static each => each.User).Distinct())
            variables.Warnings.Add($"the user {user} has Bitnami's default password");
    }

    private static string ModuleOf(bool isScram, Login? own, Login[] admitted) =>
        (isScram ? $"{Modules}.scram.ScramLoginModule required" : $"{Modules}.plain.PlainLoginModule required")
        + (own is null ? "" : $" username={Quote(own.User)} password={Quote(own.Password)}")
        + string.Concat(
            from each in isScram ? [] : admitted
            group each.Password by each.User into user
            select $" user_{user.Key}={Quote(user.Last())}"
        )
        + ";";

    private Login LoginOf(string prefix, string defaultUser) =>
        new(variables.Take($"{prefix}_USER") ?? defaultUser, variables.Take($"{prefix}_PASSWORD") ?? DefaultPassword);

    private Login[] Clients()
    {
        string[] Split(string variable, string earlierName, string otherwise) =>
            (variables.Take(earlierName) ?? variables.Take(variable) ?? otherwise).Split(
                [',', ';', ' ', '\n'],
                StringSplitOptions.RemoveEmptyEntries
            );
        string[] users = Split("KAFKA_CLIENT_USERS", "KAFKA_BROKER_USER", "user"),
            passwords = Split("KAFKA_CLIENT_PASSWORDS", "KAFKA_BROKER_PASSWORD", DefaultPassword);
        return users.Length == passwords.Length
            ? [.. users.Zip(passwords, static (user, password) => new Login(user, password))]
            : throw KafkaVariables.Refuse(
                "KAFKA_CLIENT_PASSWORDS",
                $"it needs one password for each of the {users.Length} users in KAFKA_CLIENT_USERS"
            );
    }

    private sealed record Login(string User, string Password);
}
