using Moldau.Client.Admin;
using Moldau.Configuration;
using Moldau.Metadata;
using Moldau.Metadata.Configuration;
using Moldau.Security;
using Moldau.Security.Authorization;

namespace Moldau.Broker.Configuration;

/// <summary>The configuration of access control.</summary>
/// <param name="IsEnabled">Whether <c>authorizer.class.name</c> names the authorizer of KRaft clusters.</param>
/// <param name="SuperUsers"><c>super.users</c>.</param>
/// <param name="AllowsWithoutAcls"><c>allow.everyone.if.no.acl.found</c>.</param>
internal sealed record AuthorizerOptions(bool IsEnabled, IReadOnlyList<Principal> SuperUsers, bool AllowsWithoutAcls)
{
    /// <summary>Gets <c>moldau.audit.topic</c>; null if there is none.</summary>
    public string? AuditTopic { get; init; }

    private const string StandardAuthorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

    /// <summary>Reads the options.</summary>
    /// <exception cref="ConfigException">The authorizer is unknown, or a super user has no type.</exception>
    public static AuthorizerOptions From(ConfigValues values)
    {
        string authorizer = values.Get(SaslKeys.AuthorizerClassName) ?? "";
        // An error and not a warning: if the key were ignored, a cluster would be open that its owner believes to be protected.
        if (authorizer is not ("" or StandardAuthorizer))
            throw new ConfigException(
                SaslKeys.AuthorizerClassName.Name,
                authorizer,
                $"only {StandardAuthorizer} is available; remove the key to start a node that allows everything to everybody"
            );
        string superUsers = values.Others.GetValueOrDefault(AuthorizerKeys.SuperUsers.Name, "");
        return new AuthorizerOptions(
            authorizer.Length > 0,
            [.. superUsers.Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(ParsePrincipal)],
            bool.TryParse(values.Others.GetValueOrDefault(AuthorizerKeys.AllowEveryone.Name), out bool allows) && allows
        )
        {
            AuditTopic = AuditTopicOf(values),
        };
    }

    /// <summary>Returns whether a key that is not in the catalog configures access control.</summary>
    public static bool IsKey(string name) => ConfigCatalog.Authorizer.TryGet(name, out _);

    /// <summary>Creates the authorizer of a node.</summary>
    /// <param name="audit">Records its decisions; null if they are not recorded.</param>
    public IAuthorizer Create(IAuditTrail? audit) =>
        IsEnabled ? new AclAuthorizer(SuperUsers, AllowsWithoutAcls, audit) { ClosedTopic = AuditTopic } : AllowAll.Instance;

    private static string? AuditTopicOf(ConfigValues values)
    {
        if (values.Get(MoldauKeys.AuditTopic) is not { Length: > 0 } topic)
            return null;
        string? objection =
            TopicNames.IsInternal(topic) || topic == TopicNames.ClusterMetadata || ServiceTopics.Contains(topic)
                ? "the topic has another use"
                : TopicNames.Reject(topic);
        if (objection is not null)
            throw new ConfigException(MoldauKeys.AuditTopic.Name, topic, objection);
        // Also a controller has to log in to the brokers then.
        NodeSecurity.ToBrokers(values);
        return topic;
    }

    private static Principal ParsePrincipal(string text) =>
        text.Contains(':')
            ? Principal.Parse(text)
            : throw new ConfigException(
                AuthorizerKeys.SuperUsers.Name,
                text,
                "each user needs a type, as in User:admin, and they are separated by semicolons"
            );
}
