using System.Globalization;
using Moldau.Insight;
using Moldau.Protocol.Messages;
using Moldau.Security;
using Moldau.Security.Authorization;
using Moldau.Security.Sasl.Scram;

namespace Moldau.Broker.Requests.Pipeline;

/// <summary>Creates the events for changes of ACLs, users and quotas. Of a credential they name only the mechanism.</summary>
internal static class AccessEvents
{
    /// <summary>Maximum number of users or quotas of a request that get their own event, so that one request does not evict all others.</summary>
    internal const int SubjectsPerRequest = 100;

    private const string UserPrefix = "User:",
        DefaultEntity = "(default)";

    public static IEnumerable<Occurrence> Of(CreateAclsRequest request, CreateAclsResponse response) =>
        OfAcls(
            EventCatalog.AclCreated,
            from pair in request.Creations.Zip(response.Results)
            where pair.Second.ErrorCode == 0
            select Acl.Of(pair.First)
        );

    public static IEnumerable<Occurrence> Of(DeleteAclsResponse response) =>
        OfAcls(
            EventCatalog.AclDeleted,
            from filter in response.FilterResults
            from acl in filter.MatchingAcls
            where filter.ErrorCode == 0 && acl.ErrorCode == 0
            select new Acl(
                (ResourceType)acl.ResourceType,
                acl.ResourceName,
                (PatternType)acl.PatternType,
                acl.Principal,
                acl.Host,
                (AclOperation)acl.Operation,
                (AclPermission)acl.PermissionType
            )
        );

    public static IEnumerable<Occurrence> Of(AlterUserScramCredentialsRequest request, AlterUserScramCredentialsResponse response)
    {
        HashSet<string> done = [.. response.Results.Where(static each => each.ErrorCode == 0).Select(static each => each.User)];
        return
        [
            .. OfUsers(EventCatalog.UserChanged, request.Upsertions.Select(static each => (each.Name, each.Mechanism)), done),
            .. OfUsers(EventCatalog.UserDeleted, request.Deletions.Select(static each => (each.Name, each.Mechanism)), done),
        ];
    }

    public static IEnumerable<Occurrence> Of(AlterClientQuotasRequest request, AlterClientQuotasResponse response)
    {
        HashSet<string> done =
        [
            .. from entry in response.Entries
            where entry.ErrorCode == 0
            select EntityOf(entry.Entity.Select(static part => (part.EntityType, part.EntityName))),
        ];
        return Bounded(
            EventCatalog.QuotaChanged,
            [
                .. from entry in request.Entries
                let entity = EntityOf(entry.Entity.Select(static part => (part.EntityType, part.EntityName)))
                where entry.Ops.Count > 0 && done.Remove(entity)
                select (Entry: entry, Entity: entity),
            ],
            static each =>
                EventCatalog
                    .QuotaChanged.Of(
                        each.Entry.Entity.MaxBy(static part => part.EntityType, StringComparer.Ordinal)?.EntityName ?? DefaultEntity
                    )
                    .With(EventField.Entity, each.Entity)
                    .With(EventField.Change, EventText.ListOf(each.Entry.Ops, TextOf))
        );
    }

    private static IEnumerable<Occurrence> OfAcls(EventKind kind, IEnumerable<Acl> acls) =>
        Bounded(kind, [.. acls.Distinct().GroupBy(static acl => acl.Principal)], same =>
            kind.Of(same.Key.StartsWith(UserPrefix, StringComparison.Ordinal) ? same.Key[UserPrefix.Length..] : same.Key)
                .With(EventField.Change, EventText.ListOf([.. same], static (Acl acl) => TextOf(acl)))
        );

    private static IEnumerable<Occurrence> OfUsers(
        EventKind kind,
        IEnumerable<(string Name, sbyte Mechanism)> asked,
        HashSet<string> done
    ) =>
        Bounded(kind, [.. asked.Where(each => done.Contains(each.Name)).GroupBy(static each => each.Name)], same =>
            kind.Of(same.Key)
                .With(EventField.Change, EventText.ListOf([.. same.Select(static each => $"{ScramMechanism.Find(each.Mechanism)}")]))
        );

    private static IEnumerable<Occurrence> Bounded<T>(EventKind kind, T[] subjects, Func<T, Occurrence> eventOf)
    {
        IEnumerable<Occurrence> named = subjects.Take(SubjectsPerRequest).Select(eventOf);
        return subjects.Length > SubjectsPerRequest ? named.Append(kind.Of($"({subjects.Length - SubjectsPerRequest} more)")) : named;
    }

    // In descending order, the user precedes the client id.
    private static string EntityOf(IEnumerable<(string Type, string? Name)> parts) =>
        string.Join(
            ", ",
            parts
                .OrderByDescending(static part => part.Type, StringComparer.Ordinal)
                .Select(static part => $"{part.Type} {part.Name ?? DefaultEntity}")
        );

    private static string TextOf(AlterClientQuotasRequest.OpData change) =>
        change.Remove ? $"{change.Key} removed" : string.Create(CultureInfo.InvariantCulture, $"{change.Key}={change.Value}");

    private static string TextOf(Acl acl) =>
        $"{acl.Permission} {acl.Operation} on {acl.ResourceType} {acl.ResourceName}"
        + (acl.PatternType == PatternType.Prefixed ? "*" : "")
        + (acl.Host == Acl.Wildcard ? "" : $" from {acl.Host}");
}
