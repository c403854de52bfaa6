using Moldau.Client;
using Moldau.Client.Admin;
using Moldau.Registry;
using Moldau.Registry.Store;
using Moldau.Security;

namespace Moldau.Web.Schemas;

/// <summary>
/// Decides what one request may do. The registry asks while it handles the request; what is not known yet counts as forbidden. Then
/// <see cref="LearnAsync"/> asks the brokers, and the request is handled again. They decide about each change, for their audit log.
/// </summary>
/// <param name="permissions">The permissions of the sender.</param>
/// <param name="age">How long ago the brokers may have confirmed a permission.</param>
internal sealed class RequestAccess(SubjectPermissions permissions, TimeSpan age) : IRegistryAccess
{
    private readonly Dictionary<string, IReadOnlyList<AclOperation>> known = new(StringComparer.Ordinal);
    private readonly HashSet<string> unknown = new(StringComparer.Ordinal);
    private readonly HashSet<(AclOperation Operation, string Topic)> changes = [];
    private readonly List<(AclOperation Operation, string Topic)> unrecorded = [];

    /// <summary>Gets whether the registry has asked for a permission that is not known.</summary>
    public bool HasQuestions => unknown.Count > 0;

    /// <inheritdoc/>
    public bool Allows(RegistryPermission permission)
    {
        string topic = permission.Topic ?? "";
        AclOperation operation = SchemaTopic.OperationOf(permission);
        if (permission.Operation != RegistryOperation.Read && changes.Add((operation, topic)))
        {
            unrecorded.Add((operation, topic));
            known.Remove(topic);
        }

        if (known.TryGetValue(topic, out IReadOnlyList<AclOperation>? allowed))
            return allowed.Contains(operation);
        // Only the brokers refuse, so that a permission counts as soon as somebody has given it.
        if (permission.Operation == RegistryOperation.Read && permissions.Find(topic, age)?.Contains(operation) == true)
            return true;
        unknown.Add(topic);
        return false;
    }

    /// <inheritdoc/>
    public string Explain(RegistryPermission missing)
    {
        string operation = AclText.Of(SchemaTopic.OperationOf(missing));
        // Without it, the brokers do not tell what else is allowed.
        if (operation == "alter-configs" && known.GetValueOrDefault(missing.Topic ?? "") is not { Count: > 0 })
            operation = "describe,alter-configs";
        string resource = missing.Topic is null ? "cluster" : $"topic:{missing.Topic}";
        return $"User {permissions.User} lacks the permission {operation} for {resource}. To give it: moldau acl add {Quote(permissions.User)} {operation} {Quote(resource)}";
    }

    /// <summary>Asks the brokers what was not known.</summary>
    /// <param name="request">The request, which the audit log names.</param>
    /// <param name="cancellation">Stops waiting.</param>
    /// <exception cref="KafkaException">No broker responds.</exception>
    /// <exception cref="PageException">The login has ended.</exception>
    public async Task LearnAsync(RegistryRequest request, CancellationToken cancellation)
    {
        foreach ((string topic, IReadOnlyList<AclOperation> allowed) in await permissions.AskAsync(unknown, cancellation))
            known[topic] = allowed;
        unknown.Clear();
        foreach (var same in unrecorded.GroupBy(static each => (each.Operation, IsCluster: each.Topic.Length == 0)))
        {
            string[] topics = same.Key.IsCluster ? [] : [.. same.Select(static each => each.Topic)];
            await permissions.Client.Admin.Acls.AuditAsync(same.Key.Operation, topics, $"{request.Method} {request.Target}", cancellation);
        }

        unrecorded.Clear();
    }

    // For a shell.
    private static string Quote(string argument) =>
        argument.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '_' or '-' or ':')
            ? argument
            : $"'{argument.Replace("'", "'\\''", StringComparison.Ordinal)}'";
}
