using Moldau.Declarative.Kinds;
using Moldau.Declarative.Yaml;

namespace Moldau.Declarative;

/// <summary>Translates Strimzi's <c>KafkaTopic</c>, <c>KafkaUser</c> and <c>KafkaConnector</c> into Moldau's sections. The values keep their lines.</summary>
/// <param name="secretFolder">The folder with the Kubernetes secrets of users, each as <c>NAME/KEY</c>.</param>
/// <param name="warn">Called for each resource that is skipped.</param>
internal sealed class StrimziDocuments(string secretFolder, Action<string> warn)
{
    private string? cluster;

    /// <summary>Gets whether there is a <c>KafkaTopic</c> or a <c>KafkaUser</c>.</summary>
    public bool IsUsed { get; private set; }

    /// <summary>Gets or sets whether connectors can be applied. Folders of Strimzi often have some, which are skipped otherwise.</summary>
    public bool HasConnect { get; set; }

    /// <summary>Gets whether a <c>KafkaConnector</c> was translated.</summary>
    public bool DeclaresConnectors { get; private set; }

    /// <summary>Gets the names of the users that have exactly the declared ACLs and quotas, as Strimzi's operator keeps them.</summary>
    public HashSet<string> Users { get; } = [];

    /// <summary>Gets the resources that are named, and must be neither changed nor pruned.</summary>
    public HashSet<(string Noun, string Name)> Unmanaged { get; } = [];

    /// <summary>Returns whether a document is a resource of Kubernetes.</summary>
    public static bool IsKubernetes(YamlValue document) => document.Find("apiVersion") is not null && document.Find("kind") is not null;

    /// <summary>Returns the items of a list of Kubernetes; null for other documents.</summary>
    public static IReadOnlyList<YamlValue>? ItemsOf(YamlValue document) =>
        IsKubernetes(document) && document.Find("kind")!.AsName() is "List" or "KafkaTopicList" or "KafkaUserList" or "KafkaConnectorList"
            ? document.Find("items")?.AsList() ?? []
            : null;

    /// <summary>Returns the document that a resource stands for; none if it is skipped.</summary>
    /// <exception cref="ResourceException">The resource is invalid.</exception>
    public IReadOnlyList<YamlValue> Translate(YamlValue document)
    {
        string kind = document.Find("kind")!.AsName();
        if (YamlValue.IsWord(kind, "KafkaConnector"))
            return Connector(document);
        if (!YamlValue.IsWord(kind, "KafkaTopic") && !YamlValue.IsWord(kind, "KafkaUser"))
        {
            warn($"{document.Place}: skipped a {kind}, which is not a KafkaTopic, KafkaUser or KafkaConnector");
            return [];
        }

        YamlFields resource = document.AsFields("apiVersion", "kind", "metadata", "spec", "status");
        YamlValue metadata = resource.Require("metadata"),
            name = metadata.Find("name") ?? throw metadata.Place.Error("'name' is missing"),
            spec = resource["spec"] ?? new YamlValue(document.Place);
        if (metadata.Find("labels")?.Find("strimzi.io/cluster") is { } label && (cluster ??= label.AsName()) != label.AsName())
            throw label.Place.Error($"this resource is for the cluster '{label.AsName()}', and others are for '{cluster}'");
        IsUsed = true;
        bool isUser = YamlValue.IsWord(kind, "KafkaUser");
        string own = isUser ? UserName(name, spec) : (spec.Find("topicName") ?? name).AsName();
        YamlValue? annotations = metadata.Find("annotations");
        string? reason =
            annotations?.Find("strimzi.io/pause-reconciliation")?.AsFlag() == true ? "has strimzi.io/pause-reconciliation: true"
            : isUser ? null
            : annotations?.Find("strimzi.io/managed")?.AsFlag() == false ? "has strimzi.io/managed: false"
            : ExistingTopics.IsOfKafka(own) ? "is internal"
            : null;
        if (reason is null)
            return [isUser ? User(name, name with { Text = own }, spec) : Topic(name, spec)];
        warn($"{document.Place}: skipped the {kind} '{own}', which {reason}");
        Unmanaged.UnionWith(isUser ? [("user", own), ("quota", own)] : [("topic", own)]);
        return [];
    }

    // Its label strimzi.io/cluster names a Connect cluster, so it is not compared with that of topics and users.
    private YamlValue[] Connector(YamlValue document)
    {
        YamlFields resource = document.AsFields("apiVersion", "kind", "metadata", "spec", "status");
        YamlValue metadata = resource.Require("metadata"),
            name = metadata.Find("name") ?? throw metadata.Place.Error("'name' is missing");
        string? reason =
            !HasConnect ? "needs a Connect cluster: name one with --connect"
            : metadata.Find("annotations")?.Find("strimzi.io/pause-reconciliation")?.AsFlag() == true
                ? "has strimzi.io/pause-reconciliation: true"
            : null;
        if (reason is not null)
        {
            warn($"{document.Place}: skipped the KafkaConnector '{name.AsName()}', which {reason}");
            Unmanaged.Add(("connector", name.AsName()));
            return [];
        }

        DeclaresConnectors = true;
        YamlFields spec = resource
            .Require("spec")
            .AsFields("class", "tasksMax", "config", "state", "pause", "version", "autoRestart", "listOffsets", "alterOffsets");
        foreach (string key in ((string[])["version", "autoRestart", "listOffsets", "alterOffsets"]).Where(key => spec[key] is not null))
            warn($"{spec[key]!.Place}: '{key}' has no effect without Strimzi's operator");
        YamlValue? state = spec["state"] ?? (spec["pause"] is { } pause && pause.AsFlag() ? pause with { Text = "paused" } : null);
        YamlValue connector = YamlValue.MapOf(
            name.Place,
            ("class", spec.Require("class")),
            ("tasks", spec["tasksMax"]),
            ("state", state),
            ("config", spec["config"])
        );
        return [YamlValue.MapOf(name.Place, ("connectors", YamlValue.MapOf(name.Place, (name.AsName(), connector))))];
    }

    private static string? LoginOf(YamlValue spec) =>
        spec.Find("authentication") is { } login
            ? (login.Find("type") ?? throw login.Place.Error("'type' is missing")).AsWord("scram-sha-512", "tls", "tls-external")
            : null;

    private static string UserName(YamlValue name, YamlValue spec) =>
        LoginOf(spec) is "tls" or "tls-external" ? $"CN={name.AsName()}" : name.AsName();

    private static YamlValue Topic(YamlValue name, YamlValue spec)
    {
        YamlFields fields = spec.AsFields("topicName", "partitions", "replicas", "config");
        name = fields["topicName"] ?? name;
        YamlValue topic = YamlValue.MapOf(
            name.Place,
            ("partitions", fields["partitions"]),
            ("replicas", fields["replicas"]),
            ("configs", fields["config"])
        );
        return YamlValue.MapOf(name.Place, ("topics", YamlValue.MapOf(name.Place, (name.AsName(), topic))));
    }

    // The template describes the Kubernetes secret, and nothing in the cluster.
    private YamlValue User(YamlValue name, YamlValue user, YamlValue spec)
    {
        Users.Add(user.AsName());
        YamlFields fields = spec.AsFields("authentication", "authorization", "quotas", "template");
        YamlFields? authorization = fields["authorization"]?.AsFields("type", "acls");
        authorization?.Require("type").AsWord("simple");
        return YamlValue.MapOf(
            name.Place,
            ("users", LoginOf(spec) == "scram-sha-512" ? Credentials(name, fields.Require("authentication")) : null),
            (
                "acls",
                authorization?["acls"] is { } acls
                    ? new YamlValue(acls.Place) { Items = [.. acls.AsList().Select(acl => Acl(user, acl))] }
                    : null
            ),
            ("quotas", fields["quotas"] is { } quotas ? Quotas(user, quotas) : null)
        );
    }

    // Without a reference, Strimzi generates a secret with the name of the user.
    private YamlValue Credentials(YamlValue name, YamlValue login)
    {
        YamlFields? reference = login
            .AsFields("type", "password")["password"]
            ?.AsFields("valueFrom")
            .Require("valueFrom")
            .AsFields("secretKeyRef")
            .Require("secretKeyRef")
            .AsFields("name", "key", "optional");
        string path = Path.Join(
            secretFolder,
            (reference?.Require("name") ?? name).AsName(),
            reference?.Require("key").AsName() ?? "password"
        );
        YamlValue password = YamlValue.MapOf(login.Place, ("file", new YamlValue(login.Place) { Text = Path.GetFullPath(path) }));
        return YamlValue.MapOf(name.Place, (name.AsName(), YamlValue.MapOf(login.Place, ("password", password))));
    }

    private static YamlValue Acl(YamlValue user, YamlValue acl)
    {
        YamlFields fields = acl.AsFields("resource", "operation", "operations", "host", "type");
        YamlValue target = fields.Require("resource");
        YamlFields resource = target.AsFields("type", "name", "patternType");
        string type = resource.Require("type").AsWord("topic", "group", "cluster", "transactional-id");
        string pattern = resource["patternType"]?.AsChoice(("literal", "literal"), ("prefix", "prefixed")) ?? "literal";
        return YamlValue.MapOf(
            acl.Place,
            ("principal", user with { Text = $"User:{user.AsName()}" }),
            (fields["type"]?.AsWord("allow", "deny") ?? "allow", fields["operation"] ?? fields.Require("operations")),
            ("resource", new YamlValue(target.Place) { Text = type == "cluster" ? type : $"{type}:{resource.Require("name").AsName()}" }),
            ("pattern", type == "cluster" ? null : new YamlValue(target.Place) { Text = pattern }),
            ("host", fields["host"])
        );
    }

    private static YamlValue? Quotas(YamlValue user, YamlValue quotas)
    {
        YamlFields fields = quotas.AsFields(QuotaKind.UserLimitKeys);
        YamlValue quota = YamlValue.MapOf(quotas.Place, [("user", user), .. QuotaKind.UserLimitKeys.Select(key => (key, fields[key]))]);
        return quota.Entries!.Count > 1 ? new YamlValue(quotas.Place) { Items = [quota] } : null;
    }
}
