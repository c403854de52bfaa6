using Moldau.Client.Serialization;
using Moldau.Protocol.Batches;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Operators;

/// <summary>
/// Sends each change of a row to the group that it leaves and to the one that it joins; as one record if they are the same. A store has the group
/// and the value that each row has joined with, because the delegates of a later version may compute other ones from the old row.
/// </summary>
internal sealed class Regrouping<TKey, TValue, TGroup>
{
    private readonly Node node;
    private readonly Func<(TKey Key, TValue Value), Maybe<TGroup>> groupOf;
    private readonly Outlet<Message<TGroup, Change<TValue>>> output;
    private readonly StateCodec<TGroup> oldGroups;
    private readonly StateCodec<TGroup> newGroups;
    private readonly (LoggedStore Store, StateCodec<TKey> Keys, StateCodec<TValue> Values)? added;
    private readonly GroupedWindows<TKey>? windows;
    private readonly ByteWriter entry = new();

    private Regrouping(Node node, Definition definition, Outlet<Message<TGroup, Change<TValue>>> output)
    {
        (this.node, this.output, groupOf) = (node, output, row => new(definition.GroupOf(row.Key, row.Value)));
        (oldGroups, newGroups) = (new(definition.Groups, node.Name), new(definition.Groups, node.Name));
        if (node.Task.Lacks(definition.Added.Definition))
            return;
        added = (new LoggedStore(node.Task, definition.Added.Definition), definition.Added.NewKeyCodec(), definition.Added.NewValueCodec());
        if (definition.Table.Keys.Expiry is { } expiry && definition.Table.Roots.Any(static root => root.HasClock))
            windows = new(node, added.Value.Store, definition.Table.Roots, expiry.EndMs);
    }

    public static Port<Message<TGroup, Change<TValue>>> Add(
        TableDefinition<TKey, TValue> table,
        Func<TKey, TValue, TGroup> groupOf,
        string name,
        SerdeChoice<TGroup> groups
    )
    {
        Graph graph = table.Graph;
        table.RequireExactOld($"GroupBy '{name}'");
        name = graph.Versions.Apply(name);
        string topic = graph.RepartitionTopic(name);
        string shape = table.Roots.All(static root => root.HasClock) ? "windows with their groups" : "rows with their groups";
        StoreDefinition store = graph.Store(name + Graph.GroupedRowsSuffix, KeyValueLayout.Instance, shape);

        // The values are those of the repartition topic, so a schema registry needs no further subject for them.
        TypedStore<TKey, TValue> added = new(
            store,
            graph.Bind(table.Keys, store.Topic, RecordPart.Key, isInternal: true),
            graph.Bind(table.Values, topic, RecordPart.Value, isInternal: true)
        );
        var definition = new Definition(table, groupOf, graph.Bind(groups, topic, RecordPart.Key, isInternal: true), added);
        var changes = table.Updates.Then<Message<TGroup, Change<TValue>>>("regroup", name, (node, output) =>
            new Regrouping<TKey, TValue, TGroup>(node, definition, output).Receive
        );
        changes.Step.Stores.Add(store);
        var values = new WrappedChoice<TValue, Change<TValue>>(table.Values, static inner => new ChangeSerde<TValue>(inner));
        return graph.Through(changes, topic, groups, values);
    }

    private void Receive(Update<TKey, TValue> update)
    {
        // A join no longer finds a window that has expired, but its row stays in its group.
        if (update.IsUnchanged && windows?.IsClosed(update.Key) == true)
            return;
        windows?.DropClosed(update.TimeMs);
        bool isSame = true;
        Maybe<TGroup> joined = GroupOf(update.Key, update.New, isNew: !update.IsUnchanged);
        NullableBytes group = newGroups.WriteOrNull(joined);
        (Maybe<TGroup> left, Maybe<TValue> old) = added is null ? ComputeOld(update) : Replace(update, group, out isSame);
        if (update.IsUnchanged && isSame)
            return;
        bool stays = left.HasValue && oldGroups.WriteOrNull(left) == group;
        if (left.HasValue)
            output.Send(new(left, new(new Change<TValue>(stays ? update.New : default, old)), update.TimeMs));
        if (joined.HasValue && !stays)
            output.Send(new(joined, new(new Change<TValue>(update.New, default)), update.TimeMs));
    }

    private Maybe<TGroup> GroupOf(TKey key, Maybe<TValue> row, bool isNew) =>
        row.HasValue ? node.MapRow((key, row.Value), groupOf, isNew) : default;

    private (Maybe<TGroup> Group, Maybe<TValue> Value) ComputeOld(Update<TKey, TValue> update) =>
        (GroupOf(update.Key, update.Old, isNew: false), update.Old);

    /// <summary>Stores the group and the value of a row, and returns those that it had.</summary>
    private (Maybe<TGroup> Group, Maybe<TValue> Value) Replace(Update<TKey, TValue> update, NullableBytes group, out bool isSame)
    {
        (LoggedStore store, StateCodec<TKey> keys, StateCodec<TValue> values) = added!.Value;
        ReadOnlyMemory<byte> key = keys.Write(update.Key).Memory;
        key = windows?.EntryOf(update.Key, key) ?? key;
        NullableBytes row = group.HasValue
            ? entry.Reset().Sized(group).Bytes(values.Write(update.New.Value).Span).Memory
            : NullableBytes.Null;
        NullableBytes before = store.TryGet(key.Span, out StoredValue stored) ? stored.Value : NullableBytes.Null;
        ByteReader? reader = before.HasValue ? new(before.Memory) : null;
        (Maybe<TGroup>, Maybe<TValue>) old = default;

        // Timers and saved records can change a row that was added without this store, before the fill has reached it.
        if (reader is not null)
            old = (oldGroups.ReadOrNull(reader.Sized()), new(values.Read(reader.Rest)));
        else if (update.Old.HasValue && StoreFill.IsCatchingUp(node))
            old = ComputeOld(update);
        isSame = row == before;
        try
        {
            if (!isSame)
                store.Write(key, row, update.TimeMs);
            return old;
        }
        catch (RecordTooLargeException e)
        {
            throw node.Task.Fatal(node.Name, e, " (a regrouping needs every change, or its groups would stay wrong)");
        }
    }

    private sealed record Definition(
        TableDefinition<TKey, TValue> Table,
        Func<TKey, TValue, TGroup> GroupOf,
        BoundSerde<TGroup> Groups,
        TypedStore<TKey, TValue> Added
    );
}
