using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Represents the permissions whose lack has caused an error of a client.</summary>
/// <param name="Text">A sentence with a space in front; empty if the error has another cause, or no broker has recorded any.</param>
/// <param name="Remedies">The commands that grant them.</param>
internal sealed record MissingAccess(string Text, IReadOnlyList<Remedy> Remedies)
{
    private const int RemediesMax = 3;

    private static readonly Remedy InsteadOfDescribe = new(
        "Let the client do without that request, unless the user operates the cluster: that permission shows the users, ACLs and clients "
            + "of all teams. 'moldau apply' and 'moldau usage' do not need it for a team's own topics."
    );

    /// <summary>Returns what the authorizer has lately refused a user at an address, on resources of the type that an error names.</summary>
    public static MissingAccess Of(Evidence evidence, string? user, string? address, string? error)
    {
        string? type = error switch
        {
            "TOPIC_AUTHORIZATION_FAILED" => "topic:",
            "GROUP_AUTHORIZATION_FAILED" => "group:",
            "TRANSACTIONAL_ID_AUTHORIZATION_FAILED" => "transactional-id:",
            "CLUSTER_AUTHORIZATION_FAILED" => "cluster",
            _ => null,
        };
        (string Operation, string Resource)[] refused =
        [
            .. (
                from each in type is null ? [] : evidence.EventsOf(EventCatalog.AccessRefused).Reverse()
                where each.Subject == user && each.Text(EventField.Address) == address && evidence.SeverityAt(each.LastMs) is not null
                let resource = each.Text(EventField.Resource) ?? ""
                where resource.StartsWith(type!, StringComparison.Ordinal)
                select (each.Text(EventField.Operation) ?? "", resource)
            ).Distinct(),
        ];
        string cause = evidence.EventsOf(EventCatalog.AclDeleted).LastOrDefault(each => each.Subject == user) is { } deleted
            ? $" Client {Phrases.Client(deleted)} has deleted ACLs of that user {evidence.Ago(deleted.LastMs)}."
            : "";
        return new MissingAccess(
            refused.Length == 0
                ? ""
                : $" User {user} lacks {Phrases.List(refused.Select(static each => $"{each.Operation} on {each.Resource}"))}.{cause}",
            [
                // Clients choose the names, and a star in a command would grant all that begin so.
                .. from each in refused.Where(static each => !each.Resource.EndsWith('*')).Take(RemediesMax)
                select each is ("describe", "cluster")
                    ? InsteadOfDescribe
                    : new Remedy(
                        $"If the user shall have {each.Operation} on {each.Resource}, allow it.",
                        ShellCommand.Of("acl add", user!, each.Operation, each.Resource)
                    ),
            ]
        );
    }
}
