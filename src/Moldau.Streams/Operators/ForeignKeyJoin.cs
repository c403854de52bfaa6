using Moldau.Client.Serialization;
using Moldau.Protocol.Batches;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;
using Moldau.Streams.Topologies;

namespace Moldau.Streams.Operators;

/// <summary>
/// Joins a table with another one by a key in its rows (KIP-213). A row subscribes to its foreign key in the partition of that key, which
/// answers now and after each change of the foreign row. An answer counts only if the row still has the hash that it subscribed with. The hash
/// also changes when a new version serializes the row differently, and the row then subscribes again.
/// </summary>
internal sealed class ForeignKeyJoin<TKey, TLeft, TForeignKey, TRight, TResult>
{
    private static readonly FixedChoice<ReadOnlyMemory<byte>> Raw = new(Serdes.Memory);

    private readonly TableDefinition<TKey, TLeft> left;
    private readonly TableDefinition<TForeignKey, TRight> right;
    private readonly Func<TKey, TLeft, TForeignKey?> foreignKeyOf;
    private readonly Func<TLeft, TRight, TResult> joiner;
    private readonly bool isLeftJoin;
    private readonly string requestTopic;
    private readonly string answerTopic;
    private readonly BoundSerde<TKey> keys;
    private readonly BoundSerde<TLeft> leftRows;
    private readonly BoundSerde<TForeignKey> foreignKeys;
    private readonly BoundSerde<TRight> rightRows;
    private readonly StoredTable<TKey, TResult> results;

    public ForeignKeyJoin(
        TableDefinition<TKey, TLeft> left,
        TableDefinition<TForeignKey, TRight> right,
        Func<TKey, TLeft, TForeignKey?> foreignKeyOf,
        Func<TLeft, TRight, TResult> joiner,
        JoinKind kind,
        string name
    )
    {
        (this.left, this.right, this.foreignKeyOf, this.joiner, isLeftJoin) = (left, right, foreignKeyOf, joiner, kind == JoinKind.Left);
        Graph graph = left.Graph;
        left.RequireExactOld($"the join '{name}'");
        requestTopic = graph.RepartitionTopic(name, Graph.RequestSuffix);
        answerTopic = graph.RepartitionTopic(name, Graph.AnswerSuffix);
        keys = graph.Bind(left.Keys, $"{requestTopic}-pk", RecordPart.Key, isInternal: true);
        leftRows = graph.Bind(left.Values, $"{requestTopic}-vh", RecordPart.Value, isInternal: true);
        foreignKeys = graph.Bind(right.Keys, $"{requestTopic}-fk", RecordPart.Key, isInternal: true);
        rightRows = graph.Bind(right.Values, answerTopic, RecordPart.Value, isInternal: true);
        AddForeignSide(graph, name);

        var answers = graph.Source(answerTopic, Raw, Raw);
        Step step = graph.Add("join-by-foreign-key", name, left.Step, answers.Step);
        step.SinkTopic = requestTopic;
        results = StoredTable<TKey, TResult>.ByKey(step, name, left.Keys, new SerdeChoice<TResult>());
        step.Wire = node =>
        {
            var side = new OwnSide(this, node);
            node.Listen(left.Updates, side.Subscribe);
            node.Listen(answers, side.TakeAnswer);
        };
    }

    public TableDefinition<TKey, TResult> Table => results.Table;

    private void AddForeignSide(Graph graph, string name)
    {
        var requests = graph.Source(requestTopic, Raw, Raw);
        Step step = graph.Add("subscriptions", name, right.Step, requests.Step);
        StoreDefinition store = graph.Store($"{name}-subscription-store", KeyValueLayout.Instance, "subscriptions to foreign keys");
        step.Stores.Add(store);
        step.SinkTopic = answerTopic;
        step.Wire = node =>
        {
            var side = new ForeignSide(this, node, store);
            node.Task.Pausables.Add(side);
            node.Listen(requests, side.TakeRequest);
            node.Listen(right.Updates, side.Publish);
        };
    }

    private sealed class OwnSide(ForeignKeyJoin<TKey, TLeft, TForeignKey, TRight, TResult> join, Node node)
    {
        private const int RememberedKeysMax = 10_000;

        // The latest rows that have subscribed with this version. Their outdated answers need no new subscription.
        private readonly HashSet<UInt128> subscribed = [];
        private readonly RowCache<TKey, TResult> results = join.results.Rows(node.Task);
        private readonly Func<TKey, ByteWriter> resultKey = join.results.NewKeyWriter();
        private readonly Func<TKey, Row<TLeft>> find = join.left.Lookup(node.Task, TableView.PassedOn);
        private readonly StateCodec<TKey> keys = new(join.keys, node.Name);
        private readonly StateCodec<TLeft> leftRows = new(join.leftRows, node.Name);
        private readonly StateCodec<TRight> rightRows = new(join.rightRows, node.Name);
        private readonly StateCodec<TForeignKey> oldKeys = new(join.foreignKeys, node.Name);
        private readonly StateCodec<TForeignKey> newKeys = new(join.foreignKeys, node.Name);
        private readonly int partitions = node.Task.Host.PartitionCount(join.requestTopic);
        private readonly ByteWriter buffer = new();

        public void Subscribe(Update<TKey, TLeft> update)
        {
            if (!update.New.HasValue && !update.Old.HasValue)
                return;
            NullableBytes before = ForeignKey(update.Key, update.Old, oldKeys, isNew: false);
            NullableBytes now = ForeignKey(update.Key, update.New, newKeys, isNew: true);
            Subscription request = Request(update.Key, update.New);
            if (join.isLeftJoin || now.HasValue)
            {
                bool moves = before.HasValue && before != now;
                if (moves)
                    Send(request, before, SubscriptionAction.Remove, update.TimeMs);
                Send(
                    request,
                    now,
                    moves || join.isLeftJoin ? SubscriptionAction.AddAndAnswer : SubscriptionAction.AddAndAnswerIfFound,
                    update.TimeMs
                );
            }
            else if (before.HasValue)
            {
                Send(request, before, SubscriptionAction.RemoveAndAnswer, update.TimeMs);
            }
            else
            {
                // This change outdates an answer that may be on its way to remove the result.
                RemoveIfJoined(update.Key, update.TimeMs);
            }
        }

        public void TakeAnswer(Message<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> message)
        {
            var answer = SubscriptionAnswer.Read(message.Value.Value);
            TKey key = keys.Read(message.Key.Value);
            Maybe<TLeft> row = find(key).Value;
            if (answer.Hash != Hash(row))
            {
                if (row.HasValue && !subscribed.Contains(Murmur3.Hash(message.Key.Value.Span)))
                    Renew(key, row, message.TimeMs);
                return;
            }

            if (answer.OnlyIfJoined)
            {
                RemoveIfJoined(key, message.TimeMs);
                return;
            }

            Maybe<TResult> result = default;
            if (row.HasValue && (answer.Row is not null || join.isLeftJoin))
            {
                TRight other = answer.Row is { } bytes ? rightRows.Read(bytes) : default!;
                result = node.MapRow(
                    (join.joiner, row.Value, other),
                    static pair => new Maybe<TResult>(pair.joiner(pair.Value, pair.other)),
                    isNew: true
                );
            }

            results.WriteThrough(resultKey(key).Memory, key, result, message.TimeMs);
        }

        private void Renew(TKey key, Maybe<TLeft> row, long timeMs)
        {
            NullableBytes foreignKey = ForeignKey(key, row, newKeys, isNew: false);
            if (foreignKey.HasValue || join.isLeftJoin)
                Send(
                    Request(key, row),
                    foreignKey,
                    join.isLeftJoin ? SubscriptionAction.AddAndAnswer : SubscriptionAction.AddAndAnswerIfFound,
                    timeMs
                );
            else
                RemoveIfJoined(key, timeMs);
        }

        private Subscription Request(TKey key, Maybe<TLeft> row)
        {
            var request = new Subscription(default, Hash(row), keys.Write(key).Memory, node.Task.Id.Partition);
            if (subscribed.Count == RememberedKeysMax)
                subscribed.Clear();
            subscribed.Add(Murmur3.Hash(request.Key.Span));
            return request;
        }

        private void Send(Subscription request, NullableBytes foreignKey, SubscriptionAction action, long timeMs)
        {
            int partition = foreignKey.HasValue
                ? join.foreignKeys.PartitionOf(foreignKey.Span, partitions)
                : node.Task.Id.Partition % partitions;
            node.Task.Produce(
                join.requestTopic,
                partition,
                foreignKey,
                (request with { Action = action }).WriteTo(buffer.Reset()).Memory,
                timeMs
            );
        }

        private void RemoveIfJoined(TKey key, long timeMs)
        {
            ByteWriter bytes = resultKey(key);
            if (results.Store.TryGet(bytes.Span, out _))
                results.WriteThrough(bytes.Memory, key, default, timeMs);
        }

        private UInt128? Hash(Maybe<TLeft> row) => row.HasValue ? Murmur3.Hash(leftRows.Write(row.Value).Span) : null;

        private NullableBytes ForeignKey(TKey key, Maybe<TLeft> row, StateCodec<TForeignKey> codec, bool isNew) =>
            row.HasValue
                ? codec.WriteOrNull(
                    node.MapRow(
                        (join.foreignKeyOf, key, row.Value),
                        static each => new Maybe<TForeignKey>(each.foreignKeyOf(each.key, each.Value)),
                        isNew
                    )
                )
                : NullableBytes.Null;
    }

    /// <summary>
    /// Keeps the subscriptions under the length of the foreign key, the foreign key, and the key of the row. A change that has not reached all
    /// subscribers yet is kept under the length -1 and its foreign key, with the next subscription.
    /// </summary>
    private sealed class ForeignSide(ForeignKeyJoin<TKey, TLeft, TForeignKey, TRight, TResult> join, Node node, StoreDefinition definition)
        : IPausable
    {
        private static readonly byte[] Unfinished = [0xff, 0xff, 0xff, 0xff];

        private readonly LoggedStore store = new(node.Task, definition);
        private readonly Func<TForeignKey, Row<TRight>> find = join.right.Lookup(node.Task, TableView.PassedOn);
        private readonly StateCodec<TForeignKey> foreignKeys = new(join.foreignKeys, node.Name);
        private readonly StateCodec<TRight> rightRows = new(join.rightRows, node.Name);
        private readonly int partitions = node.Task.Host.PartitionCount(join.answerTopic);
        private readonly ByteWriter buffer = new();

        /// <summary>Gets whether the store may have unfinished changes, as it may after a restoration.</summary>
        public bool IsPaused { get; private set; } = true;

        public void TakeRequest(Message<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>> message)
        {
            var request = Subscription.Read(message.Value.Value);
            bool adds = request.Action >= SubscriptionAction.AddAndAnswer;
            if (message.Key.HasValue)
            {
                ByteWriter key = Prefix(message.Key.Value.Span).Bytes(request.Key.Span);
                store.Write(key.Memory, adds ? message.Value.Value : NullableBytes.Null, message.TimeMs);
            }

            if (request.Action == SubscriptionAction.Remove)
                return;
            Row<TRight> row = message.Key.HasValue ? find(foreignKeys.Read(message.Key.Value)) : default;
            bool onlyIfJoined = !row.Value.HasValue && request.Action == SubscriptionAction.AddAndAnswerIfFound;
            long timeMs = row.Value.HasValue ? Math.Max(message.TimeMs, row.TimeMs) : message.TimeMs;
            Answer(request, new SubscriptionAnswer(request.Hash, adds ? Serialize(row.Value) : null, onlyIfJoined), timeMs);
        }

        public void Publish(Update<TForeignKey, TRight> update) =>
            TryPublish(foreignKeys.Write(update.Key).Memory, update.New, null, update.TimeMs);

        public void Resume()
        {
            foreach (StoredEntry change in KeyValueLayout.ReadAll(store.Reader, Unfinished, Unfinished))
            {
                ReadOnlyMemory<byte> foreignKey = change.Key[Unfinished.Length..];
                if (!TryPublish(foreignKey, find(foreignKeys.Read(foreignKey)).Value, change.Stored.Value.ToArray(), change.Stored.TimeMs))
                    return;
                store.Write(change.Key, NullableBytes.Null, change.Stored.TimeMs);
            }

            IsPaused = false;
        }

        private bool TryPublish(ReadOnlyMemory<byte> foreignKey, Maybe<TRight> value, byte[]? from, long timeMs)
        {
            byte[] prefix = Prefix(foreignKey.Span).Span.ToArray();
            ReadOnlyMemory<byte>? row = null;
            foreach (StoredEntry entry in KeyValueLayout.ReadAll(store.Reader, prefix, from ?? prefix))
            {
                if (!node.Task.TrySpend())
                {
                    store.Write(buffer.Reset().Bytes(Unfinished).Bytes(foreignKey.Span).Memory, entry.Key, timeMs);
                    IsPaused = true;
                    return false;
                }

                var subscription = Subscription.Read(entry.Stored.Value);
                Answer(subscription, new SubscriptionAnswer(subscription.Hash, row ??= Serialize(value)), timeMs);
            }

            return true;
        }

        private ReadOnlyMemory<byte>? Serialize(Maybe<TRight> row) =>
            row.HasValue ? rightRows.Write(row.Value).Memory : default(ReadOnlyMemory<byte>?);

        private ByteWriter Prefix(ReadOnlySpan<byte> foreignKey) => buffer.Reset().Int32(foreignKey.Length).Bytes(foreignKey);

        private void Answer(Subscription subscription, SubscriptionAnswer answer, long timeMs)
        {
            int partition = subscription.Partition ?? join.keys.PartitionOf(subscription.Key.Span, partitions);
            node.Task.Produce(join.answerTopic, partition, subscription.Key, answer.WriteTo(buffer.Reset()).Memory, timeMs);
        }
    }
}
