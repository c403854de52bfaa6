using System.CommandLine;
using Moldau.Insight;
using Moldau.Operations.Formats;
using Moldau.Operations.Insight;

namespace Moldau.Commands.Insight;

/// <summary>Defines the arguments that select clients.</summary>
internal static class ClientSelection
{
    public static readonly Argument<string[]> Ids = new("CLIENT-ID")
    {
        Description = $"Only clients with these ids; also patterns such as {NamePatterns.Syntax}.",
        Arity = ArgumentArity.ZeroOrMore,
    };

    public static readonly Option<string?> User = new("--user") { Description = "Only clients of this user.", HelpName = "NAME" };

    public static readonly Option<string?> Topic = new("--topic")
    {
        Description = "Only clients that have written or read this topic.",
        HelpName = "TOPIC",
    };

    public static readonly Option<bool> All = new("--all")
    {
        Description = "Include the nodes of the cluster, and clients that have left within the last hour.",
    };

    /// <summary>Returns the selected clients. Those that have just left are included, so that short connections are seen too.</summary>
    public static IEnumerable<ClientActivity> Of(Session session, ClusterInsight insight)
    {
        string? user = session.Parsed.GetValue(User),
            topic = session.Parsed.GetValue(Topic);
        bool isAll = session.Parsed.GetValue(All);
        return NamePatterns
            .Filter(insight.Clients, static client => client.Identity.ClientId, session.Parsed.GetValue(Ids)!)
            .Where(client => isAll || (!client.IsNode && (client.Connections > 0 || client.RequestsPerSecond.Requests > 0)))
            .Where(client => user is null || client.Identity.User == user)
            .Where(client => topic is null || client.Topics.Any(each => each.Topic == topic));
    }
}
