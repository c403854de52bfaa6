using Moldau.Client.Clusters;
using Moldau.Insight;
using Moldau.Operations.Diagnosing.Observing;
using Moldau.Operations.Formats;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds topics that were created automatically by mistake: under a misspelled name, after a deletion, or without an end.</summary>
/// <remarks>These are notices, because developers and tests do all of this on purpose.</remarks>
internal static class CreationRules
{
    private const string AutoCreate = "auto.create.topics.enable";
    private const int FloodMin = 100;

    // Each is compared with the names of all topics.
    private const int ComparedMax = 50;

    // Names such as queue-a and queue-b differ on purpose.
    private const int WordLengthMin = 4;

    private static readonly Remedy TurnOff = new($"To get an error instead, set {AutoCreate}=false on all brokers, and restart them.");

    public static IEnumerable<Finding> Apply(Evidence evidence)
    {
        ClusterEvent[] created =
        [
            .. evidence
                .EventsOf(EventCatalog.TopicCreated)
                .Reverse()
                .DistinctBy(static each => each.Subject)
                .Where(each => each.Text(EventField.Change) == AutoCreate && evidence.PartitionsOf(each.Subject).Any())
                .Where(static each => !TopicOrder.IsInternal(each.Subject)),
        ];
        if (created.Length == 0)
            return [];
        HashSet<string> read =
        [
            .. evidence.Groups.SelectMany(static each => each.Positions).Select(static each => each.Partition.Topic),
            .. evidence
                .Applications.SelectMany(static each => each.Topics)
                .Where(static each => each.Records.BytesOut > 0)
                .Select(static each => each.Topic),
        ];
        HashSet<string> automatic = [.. created.Select(static each => each.Subject)];
        (bool IsWritten, bool IsRead) UseOf(string topic) =>
            (evidence.PartitionsOf(topic).Any(static log => log.End > 0), read.Contains(topic));
        IEnumerable<Finding> misspelled =
            from each in created.Where(each => UseOf(each.Subject) != (true, true)).Take(ComparedMax)
            let meant = evidence.View.Topics.FirstOrDefault(other =>
                IsMisspelling(each.Subject, other.Name) && (!automatic.Contains(other.Name) || UseOf(other.Name) != UseOf(each.Subject))
            )
            where meant is not null
            select Misspelled(evidence, each, meant, UseOf(each.Subject).IsWritten);
        return [.. created.Select(each => Recreated(evidence, each)).OfType<Finding>(), .. misspelled, .. Floods(evidence, created)];
    }

    /// <summary>Returns whether two names differ only in case and separators, or by one letter or two swapped ones within a word.</summary>
    public static bool IsMisspelling(string name, string other)
    {
        if (name == other || Math.Abs(name.Length - other.Length) > 2)
            return false;
        if (Letters(name).SequenceEqual(Letters(other)))
            return !name.Any(char.IsAsciiDigit) || name.Length == other.Length;
        int start = name.AsSpan().CommonPrefixLength(other),
            end = 0;
        while (start + end < Math.Min(name.Length, other.Length) && name[^(end + 1)] == other[^(end + 1)])
            end++;
        string own = name[start..^end],
            others = other[start..^end];
        int word = name[..start].Reverse().TakeWhile(char.IsAsciiLetter).Count() + name[start..].TakeWhile(char.IsAsciiLetter).Count();
        bool isClose = (own.Length <= 1 && others.Length <= 1) || (own.Length == 2 && others == $"{own[1]}{own[0]}");
        // A capital is a label, as in topicA.
        return isClose && word >= WordLengthMin && (own + others).All(char.IsAsciiLetterLower);
    }

    private static IEnumerable<char> Letters(string name) => name.Where(char.IsAsciiLetterOrDigit).Select(char.ToLowerInvariant);

    private static Finding Misspelled(Evidence evidence, ClusterEvent created, TopicMetadata meant, bool isWritten) =>
        new(
            RuleNames.TopicAutoCreated,
            Severity.Notice,
            Subject.Topic(created.Subject),
            $"Topic {created.Subject} was created automatically {evidence.Ago(created.FirstMs)} for client {Phrases.Client(created)}, which may have "
                + $"meant {meant.Name}: "
                + (
                    isWritten
                        ? $"nobody reads its {Numbers.Of(evidence.PartitionsOf(created.Subject).Sum(static log => log.End), "record")}."
                        : "nobody writes to it."
                ),
            [
                new Remedy(
                    $"Correct the name in that client{(isWritten ? ", copy the records with 'moldau topic copy'," : ",")} and delete the topic.",
                    ShellCommand.Of("topic delete", created.Subject)
                ),
                TurnOff,
            ]
        );

    private static Finding? Recreated(Evidence evidence, ClusterEvent created) =>
        evidence.EventsOf(EventCatalog.TopicDeleted).LastOrDefault(each => each.Subject == created.Subject) is { } deleted
        && evidence.SeverityOfLoss(created.LastMs, Severity.Notice) is { } severity
            ? new Finding(
                RuleNames.TopicAutoCreated,
                severity,
                Subject.Topic(created.Subject),
                $"Topic {created.Subject} was deleted {evidence.Ago(deleted.LastMs)} by client {Phrases.Client(deleted)}, and created again automatically for "
                    + $"client {Phrases.Client(created)}: without its records, settings and committed offsets, and with "
                    + $"{Numbers.Of(evidence.PartitionsOf(created.Subject).Count(), "partition")}.",
                [new Remedy("Stop that client. Then delete the topic again, and create or restore it if it is still needed."), TurnOff]
            )
            : null;

    private static IEnumerable<Finding> Floods(Evidence evidence, ClusterEvent[] created) =>
        from each in created
        where evidence.SeverityAt(each.LastMs) is not null
        group each by (each.Text(EventField.User), each.Text(EventField.Address)) into same
        where same.Count() >= FloodMin
        let last = same.First()
        select new Finding(
            RuleNames.TopicAutoCreated,
            Severity.Notice,
            Subject.Client(last.Text(EventField.Client) ?? ""),
            $"Client {Phrases.Client(last)} has had at least {same.Count()} topics created automatically in the last minutes: "
                + $"{Phrases.List(same.Select(static each => each.Subject))}.",
            [new Remedy("If it builds the names from data, let it use one topic with keys."), TurnOff]
        );
}
