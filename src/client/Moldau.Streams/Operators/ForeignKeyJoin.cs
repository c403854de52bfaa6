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

    private readonly TableDefinition<TForeignKey, TRight> right;
    private readonly string answerTopic;

    public ForeignKeyJoin(
        TableDefinition<TKey, TLeft> left,
        TableDefinition<TForeignKey, TRight> right,
        Func<TKey, TLeft, TForeignKey?> foreignKeyOf,
        Func<TLeft, TRight, TResult> joiner,
        JoinKind kind,
        string name
    )
    {
        (Left, this.right, ForeignKeyOf, Joiner, IsLeftJoin) = (left, right, foreignKeyOf, joiner, kind == JoinKind.Left);
        Graph graph = left.Graph;
        left.RequireExactOld($"the join '{name}'");
        name = graph.Versions.Apply(name);
        RequestTopic = graph.RepartitionTopic(name, Graph.RequestSuffix);
        answerTopic = graph.RepartitionTopic(name, Graph.AnswerSuffix);
        Keys = graph.Bind(left.Keys, $"{RequestTopic}-pk", RecordPart.Key, isInternal: true);
        LeftRows = graph.Bind(left.Values, $"{RequestTopic}-vh", RecordPart.Value, isInternal: true);
        ForeignKeys = graph.Bind(right.Keys, $"{RequestTopic}-fk", RecordPart.Key, isInternal: true);
        RightRows = graph.Bind(right.Values, answerTopic, RecordPart.Value, isInternal: true);
        AddForeignSide(graph, name);

        var answers = graph.Source(answerTopic, Raw, Raw);
        Step step = graph.Add("join-by-foreign-key", name, left.Step, answers.Step);
        (step.SinkTopic, step.Variant) = (RequestTopic, IsLeftJoin ? "left join" : null);
        Results = StoredTable<TKey, TResult>.ByKey(step, name, left.Keys, new SerdeChoice<TResult>());
        step.Wire = node =>
        {
            var side = new ForeignKeySubscriber<TKey, TLeft, TForeignKey, TRight, TResult>(this, node);
            node.Listen(left.Updates, side.Subscribe);
            node.Listen(answers, side.TakeAnswer);
        };
    }

    public TableDefinition<TKey, TLeft> Left { get; }

    public Func<TKey, TLeft, TForeignKey?> ForeignKeyOf { get; }

    public Func<TLeft, TRight, TResult> Joiner { get; }

    public bool IsLeftJoin { get; }

    public string RequestTopic { get; }

    public BoundSerde<TKey> Keys { get; }

    public BoundSerde<TLeft> LeftRows { get; }

    public BoundSerde<TForeignKey> ForeignKeys { get; }

    public BoundSerde<TRight> RightRows { get; }

    public StoredTable<TKey, TResult> Results { get; }

    public TableDefinition<TKey, TResult> Table => Results.Table;

    private void AddForeignSide(Graph graph, string name)
    {
        var requests = graph.Source(RequestTopic, Raw, Raw);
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
        private readonly StateCodec<TForeignKey> foreignKeys = new(join.ForeignKeys, node.Name);
        private readonly StateCodec<TRight> rightRows = new(join.RightRows, node.Name);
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

        public void Publish(Update<TForeignKey, TRight> update)
        {
            if (!update.IsUnchanged)
                TryPublish(foreignKeys.Write(update.Key).Memory, update.New, null, update.TimeMs);
        }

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
            int partition = subscription.Partition ?? join.Keys.PartitionOf(subscription.Key.Span, partitions);
            node.Task.Produce(join.answerTopic, partition, subscription.Key, answer.WriteTo(buffer.Reset()).Memory, timeMs);
        }
    }
}
