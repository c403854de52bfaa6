using System.Text;

namespace Moldau.Insight;

/// <summary>Represents a line for the log.</summary>
/// <param name="Occurrence">The last occurrence that the line stands for.</param>
/// <param name="Times">The number of occurrences since the last line about the event, this one included.</param>
/// <param name="AgeMs">The time since the last occurrence; 0 unless the line was held back.</param>
public readonly record struct EventLine(Occurrence Occurrence, long Times, long AgeMs);

/// <summary>Keeps the latest events of a node, counts their repeats, and decides which are logged. Not thread-safe.</summary>
/// <remarks>Each kind has its own bounds, so that a flood of one kind hides no other, in the log or here.</remarks>
/// <param name="node">The id of the node.</param>
public sealed class EventStore(int node)
{
    /// <summary>Maximum number of events of a kind. Those whose last occurrence is oldest are dropped. An event takes about 1 KB.</summary>
    public const int EventsPerKind = 500;

    /// <summary>The pause after which an occurrence is a new event and no repeat.</summary>
    public const long RepeatGapMs = 30 * 60_000;

    /// <summary>The time for which repeats are summed up in one line, and to which the limits on lines apply.</summary>
    public const long LinePeriodMs = 60_000;

    /// <summary>Maximum number of lines of one kind in a period.</summary>
    public const int LinesPerKind = 300;

    /// <summary>Maximum number of lines of one event in a period, if its kind <see cref="EventKind.LogsVariants"/>.</summary>
    public const int LinesPerEvent = 10;

    private readonly SortedDictionary<int, Shelf> shelves = [];

    /// <summary>Adds an occurrence. Returns the line to log now; null if it is only counted.</summary>
    public EventLine? Add(Occurrence occurrence, long nowMs)
    {
        if (!shelves.TryGetValue(occurrence.Kind.Id, out Shelf? shelf))
            shelves.Add(occurrence.Kind.Id, shelf = new Shelf(occurrence.Kind));
        Entry entry = shelf.EntryOf(occurrence, nowMs);
        bool isVariant = occurrence.Kind.LogsVariants && !occurrence.Fields.SequenceEqual(entry.Last.Fields);
        entry.Last = occurrence;
        entry.LastMs = nowMs;
        entry.Count++;
        entry.Unlogged++;
        return shelf.LineOf(entry, nowMs, isVariant ? LinesPerEvent : 1);
    }

    /// <summary>Returns the lines for repeats that have waited for the end of their period.</summary>
    /// <param name="nowMs">The time.</param>
    /// <param name="endsPeriod">Whether all periods end now.</param>
    public IReadOnlyList<EventLine> TakeDueLines(long nowMs, bool endsPeriod = false) =>
        [
            .. from shelf in shelves.Values
            from entry in shelf.Entries
            where entry.Unlogged > 0
            let line = shelf.LineOf(entry, endsPeriod ? nowMs + LinePeriodMs : nowMs, 1)
            where line is not null
            select line.Value with
            {
                AgeMs = nowMs - entry.LastMs,
            },
        ];

    /// <summary>Returns for each kind how many occurrences were dropped without a line since the last call.</summary>
    public IReadOnlyList<(EventKind Kind, long Times)> TakeLost()
    {
        List<(EventKind, long)> lost = [];
        foreach (Shelf shelf in shelves.Values.Where(static shelf => shelf.Lost > 0))
        {
            lost.Add((shelf.Kind, shelf.Lost));
            shelf.Lost = 0;
        }

        return lost;
    }

    /// <summary>
    /// Returns the events as they are now, by kind. Their messages are made during the enumeration, which needs no access to the store.
    /// </summary>
    public IEnumerable<ClusterEvent> Snapshot() =>
        shelves
            .Values.SelectMany(static shelf => shelf.Entries)
            .Select(static entry => (entry.Last, entry.Count, entry.FirstMs, entry.LastMs))
            .ToArray()
            .Select(each => new ClusterEvent
            {
                Node = node,
                Kind = each.Last.Kind.Name,
                IsWarning = each.Last.Kind.IsWarning,
                SubjectType = each.Last.Kind.SubjectType,
                Subject = each.Last.Subject,
                Message = each.Last.ToString(),
                Fields = each.Last.Fields,
                Count = each.Count,
                FirstMs = each.FirstMs,
                LastMs = each.LastMs,
            });

    /// <summary>Counts the lines of a period, which begins with its first line.</summary>
    private struct LineBudget
    {
        private long startMs;
        private int lines;

        public readonly bool Allows(long nowMs, int most) => lines < most || IsOver(nowMs);

        public void Take(long nowMs)
        {
            if (lines == 0 || IsOver(nowMs))
                (startMs, lines) = (nowMs, 0);
            lines++;
        }

        // The clock may have been set back.
        private readonly bool IsOver(long nowMs) => Math.Abs(nowMs - startMs) >= LinePeriodMs;
    }

    private sealed class Entry(string key, Occurrence first, long firstMs)
    {
        public LineBudget Budget;

        public string Key => key;

        public long FirstMs => firstMs;

        public Occurrence Last { get; set; } = first;

        public long LastMs { get; set; }

        public long Count { get; set; }

        public long Unlogged { get; set; }
    }

    /// <summary>Holds the events of one kind.</summary>
    private sealed class Shelf(EventKind kind)
    {
        private readonly Dictionary<string, LinkedListNode<Entry>> latest = [];
        private LineBudget budget;

        public EventKind Kind => kind;

        /// <summary>Gets the events in the order of their last occurrences.</summary>
        public LinkedList<Entry> Entries { get; } = [];

        public long Lost { get; set; }

        public Entry EntryOf(Occurrence occurrence, long nowMs)
        {
            string key = KeyOf(occurrence);
            if (latest.TryGetValue(key, out LinkedListNode<Entry>? place) && nowMs - place.Value.LastMs < RepeatGapMs)
                Entries.Remove(place);
            else
                latest[key] = place = new LinkedListNode<Entry>(new Entry(key, occurrence, nowMs));
            Entries.AddLast(place);
            if (Entries.Count > EventsPerKind)
                Drop(Entries.First!);
            return place.Value;
        }

        public EventLine? LineOf(Entry entry, long nowMs, int linesOfEvent)
        {
            if (!entry.Budget.Allows(nowMs, linesOfEvent) || !budget.Allows(nowMs, LinesPerKind))
                return null;
            entry.Budget.Take(nowMs);
            budget.Take(nowMs);
            var line = new EventLine(entry.Last, entry.Unlogged, AgeMs: 0);
            entry.Unlogged = 0;
            return line;
        }

        private void Drop(LinkedListNode<Entry> oldest)
        {
            Entries.Remove(oldest);
            Lost += oldest.Value.Unlogged;
            if (latest.GetValueOrDefault(oldest.Value.Key) == oldest)
                latest.Remove(oldest.Value.Key);
        }

        // With lengths, so that no text of a client can make two events look alike.
        private string KeyOf(Occurrence occurrence)
        {
            var key = new StringBuilder();
            foreach (string value in kind.DistinctBy.Select(field => occurrence.Fields.GetValueOrDefault(field, "")))
                key.Append((char)value.Length).Append(value);
            return key.Append(occurrence.Subject).ToString();
        }
    }
}
