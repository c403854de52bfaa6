using Moldau.Insight;

namespace Moldau.Broker.Tests.Insight;

public sealed class EventStoreTests
{
    private readonly EventStore store = new(node: 7);

    [Fact]
    public void Repeats_are_counted_and_logged_once_a_period()
    {
        Assert.Equal(1, store.Add(Refused("t", bytes: 0), 1_000)?.Times);
        for (int i = 1; i <= 999; i++)
            Assert.Null(store.Add(Refused("t", bytes: i), 1_000 + i));
        Assert.Empty(store.TakeDueLines(60_999));
        Assert.Equal(999, Assert.Single(store.TakeDueLines(61_000)).Times);
        Assert.Empty(store.TakeDueLines(200_000));

        ClusterEvent kept = Assert.Single(store.Snapshot());
        Assert.Equal(
            (7, 1000L, 1_000L, 1_999L, (long?)999),
            (kept.Node, kept.Count, kept.FirstMs, kept.LastMs, kept.Number(EventField.Bytes))
        );
    }

    [Fact]
    public void A_repeat_that_is_logged_before_the_end_of_its_period_has_its_real_age()
    {
        store.Add(Refused("t"), 1_000);
        store.Add(Refused("t"), 2_000);
        Assert.Equal(3_000, Assert.Single(store.TakeDueLines(5_000, endsPeriod: true)).AgeMs);
    }

    [Fact]
    public void Another_subject_or_client_or_a_long_pause_makes_another_event()
    {
        store.Add(Refused("t"), 0);
        store.Add(Refused("u"), 0);
        store.Add(Refused("t").With(EventField.Client, "other"), 0);
        store.Add(Refused("t"), EventStore.RepeatGapMs);
        Assert.Equal([1L, 1, 1, 1], store.Snapshot().Select(static each => each.Count));
    }

    [Fact]
    public void A_few_members_of_one_client_are_logged_and_all_are_one_event()
    {
        int lines = Enumerable
            .Range(0, 50)
            .Count(i => store.Add(EventCatalog.MemberJoined.Of("g").With(EventField.Member, i), i) is not null);
        Assert.Equal(EventStore.LinesPerEvent, lines);
        Assert.Equal(50, Assert.Single(store.Snapshot()).Count);
    }

    [Fact]
    public void A_flood_of_one_kind_is_bounded_accounted_for_and_hides_no_other()
    {
        const int Flood = 5_000;
        store.Add(EventCatalog.TopicDeleted.Of("orders"), 0);
        int lines = Enumerable.Range(0, Flood).Count(i => store.Add(Refused($"t{i}"), 1) is not null);
        Assert.Equal(EventStore.LinesPerKind, lines);
        Assert.NotNull(store.Add(EventCatalog.TopicDeleted.Of("payments"), 2));

        ClusterEvent[] kept = [.. store.Snapshot()];
        Assert.Equal(EventStore.EventsPerKind + 2, kept.Length);
        Assert.Contains(kept, static each => each.Subject == "orders");
        Assert.Contains(kept, static each => each.Subject == $"t{Flood - 1}");
        Assert.Equal(Flood - lines - EventStore.EventsPerKind, Assert.Single(store.TakeLost()).Times);
        Assert.Empty(store.TakeLost());
    }

    [Fact]
    public void Text_of_clients_is_cut_and_stays_text()
    {
        Occurrence occurrence = EventCatalog
            .TopicDeleted.Of("a\nb\u001b[2J{user}]")
            .With(EventField.Client, new string('x', 30_000))
            .With(EventField.User, "alice")
            .With(EventField.Address, "::1");
        Assert.Equal(
            $"Topic a?b?[2J{{user}}] was deleted by client {new string('x', Occurrence.TextLength)}… (user alice, ::1)",
            occurrence.ToString()
        );
    }

    [Fact]
    public void The_catalog_has_all_kinds_with_unique_ids_and_known_fields()
    {
        Assert.Equal(typeof(EventCatalog).GetFields().Select(static field => field.GetValue(null)), EventCatalog.All);
        Assert.Distinct(EventCatalog.All.Select(static kind => kind.Id));
        Assert.Distinct(EventCatalog.All.Select(static kind => kind.Name));
        HashSet<string> known = ["subject", .. typeof(EventField).GetFields().Select(static field => (string)field.GetValue(null)!)];
        Assert.All(EventCatalog.All, kind =>
            Assert.All(kind.Template.Split('{').Skip(1), part => Assert.Contains(part.Split('}')[0], known))
        );
    }

    private static Occurrence Refused(string topic, int bytes = 1) =>
        EventCatalog.RecordsRefused.Of(topic).With(EventField.Client, "c").With(EventField.Bytes, bytes);
}
