using System.CommandLine;
using System.Text.Json.Nodes;
using Moldau.Insight;
using Moldau.Operations;
using Moldau.Operations.Formats;
using Moldau.Operations.Insight;
using Moldau.Output;

namespace Moldau.Commands.Insight;

/// <summary><c>moldau event list</c>.</summary>
internal static class EventListCommand
{
    private static readonly Argument<string[]> Names = new("NAME")
    {
        Description =
            $"Only events about these groups, topics, transactional ids, clients, users or brokers; also patterns such as {NamePatterns.Syntax}.",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private static readonly Option<string[]> Kinds = new("--kind")
    {
        Description = "Only events of this kind, such as records-refused or 'member-*'; repeatable.",
        HelpName = "KIND",
    };
    private static readonly Option<bool> Warnings = new("--warnings") { Description = "Only events that may need action." };
    private static readonly Option<string?> From = new("--from")
    {
        Description = "Only events that have last occurred after a time, or within an age such as -10m.",
        HelpName = "TIME",
    };
    private static readonly Option<int> Last = new("--last")
    {
        Description = "The number of events to show.",
        HelpName = "N",
        DefaultValueFactory = static _ => 100,
    };

    public static Command Create() =>
        Session
            .SetAction(
                new Command("list", "List the latest events of all brokers, the newest last. Repeats are counted.")
                {
                    Names,
                    Kinds,
                    Warnings,
                    From,
                    Last,
                },
                RunAsync
            )
            .WithExamples(
                "moldau event list --warnings",
                "moldau event list billing --from -10m",
                "moldau event list --kind 'topic-*' --json | jq -r '.[].fields.user'"
            );

    private static async Task<int> RunAsync(Session session)
    {
        int rows = InsightReading.RowsOf(session, Last);
        long fromMs = FromMsOf(session);
        string[] kinds = KindsOf(session),
            names = session.Parsed.GetValue(Names)!;
        ClusterInsight insight = await InsightReading.ReadAsync(session, InsightParts.Events);
        HashSet<ClusterEvent> ofClients =
        [
            .. NamePatterns.Filter(
                insight.Events.Where(static each => each.Text(EventField.Client) is not null),
                static each => each.Text(EventField.Client)!,
                names
            ),
        ];
        HashSet<ClusterEvent> ofSubjects = [.. NamePatterns.Filter(insight.Events, static each => each.Subject, names)];
        ClusterEvent[] events =
        [
            .. NamePatterns
                .Filter(insight.Events, static each => each.Kind, kinds)
                .Where(each => ofSubjects.Contains(each) || ofClients.Contains(each))
                .Where(each => each.LastMs >= fromMs && (each.IsWarning || !session.Parsed.GetValue(Warnings))),
        ];
        return InsightReading.Show(insight, () =>
        {
            Write(events[^Math.Min(rows, events.Length)..], session.Json);
            if (events.Length > rows)
                Console.Error.WriteLine($"Earlier events are left out. To see all: --last {events.Length}");
        });
    }

    // A typing error must not look as if nothing had happened.
    private static string[] KindsOf(Session session)
    {
        string[] kinds = session.Parsed.GetValue(Kinds)!;
        return
            Array.Find(kinds, static kind => !NamePatterns.Filter(EventCatalog.All, static each => each.Name, [kind]).Any()) is { } unknown
            ? throw new UsageException(
                $"--kind: '{unknown}' is none of {string.Join(", ", EventCatalog.All.Select(static kind => kind.Name))}"
            )
            : kinds;
    }

    private static long FromMsOf(Session session) =>
        session.Parsed.GetValue(From) is not { } text ? long.MinValue
        : OffsetArgument.TryParseTime(text, session.Time, out DateTimeOffset time) ? time.ToUnixTimeMilliseconds()
        : throw TimeText.Refusal("--from", text, "a time such as 2026-01-31T12:00:00Z or an age such as -1h30m");

    private static void Write(ClusterEvent[] events, bool json)
    {
        if (json)
        {
            JsonText.Write(new JsonArray([.. events.Select(ToJson)]));
            return;
        }

        var listing = new Listing(
            new("Time (UTC)", "time"),
            new("Node", "node", true),
            new("Kind", "kind"),
            new("Times", "count", true),
            new("Event", "message")
        );
        foreach (ClusterEvent each in events)
            listing.Add(Numbers.Time(each.LastMs), each.Node, each.Kind, each.Count, each.Message);
        if (listing.Count == 0)
            Console.Error.WriteLine("There are no such events. Brokers keep them in memory, since their start.");
        else
            listing.WriteNames();
    }

    private static JsonNode ToJson(ClusterEvent each) =>
        new JsonObject
        {
            ["node"] = each.Node,
            ["kind"] = each.Kind,
            ["warning"] = each.IsWarning,
            ["subjectType"] = each.SubjectType,
            ["subject"] = each.Subject,
            ["message"] = each.Message,
            ["count"] = each.Count,
            ["firstTimestamp"] = each.FirstMs,
            ["lastTimestamp"] = each.LastMs,
            ["fields"] = new JsonObject(each.Fields.Select(static field => KeyValuePair.Create(field.Key, (JsonNode?)field.Value))),
        };
}
