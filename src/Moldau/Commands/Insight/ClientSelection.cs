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

    /// <summary>Returns the selected clients.</summary>
    public static IEnumerable<ClientActivity> Of(ParseResult parsed, ClusterInsight insight) =>
        ClientTables.Select(
            NamePatterns.Filter(insight.Clients, static client => client.Identity.ClientId, parsed.GetValue(Ids)!),
            parsed.GetValue(User),
            parsed.GetValue(Topic),
            parsed.GetValue(All)
        );
}
