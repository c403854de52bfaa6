using Moldau.Protocol.Batches;
using Moldau.Streams.Formats;
using Moldau.Streams.Stores;
using Moldau.Streams.Tasks;

namespace Moldau.Streams.Operators;

/// <summary>The side of a join by foreign key that has the rows: subscribes them to their foreign keys, and joins them with the answers.</summary>
internal sealed class ForeignKeySubscriber<TKey, TLeft, TForeignKey, TRight, TResult>(
    ForeignKeyJoin<TKey, TLeft, TForeignKey, TRight, TResult> join,
    Node node
)
{
    private const int RememberedKeysMax = 10_000;

    // The latest rows that have subscribed with this version. Their outdated answers need no new subscription.
    private readonly HashSet<UInt128> subscribed = [];
    private readonly RowCache<TKey, TResult> results = join.Results.Rows(node.Task);
    private readonly Func<TKey, ByteWriter> resultKey = join.Results.NewKeyWriter();
    private readonly Func<TKey, Row<TLeft>> find = join.Left.Lookup(node.Task, TableView.PassedOn);
    private readonly StateCodec<TKey> keys = new(join.Keys, node.Name);
    private readonly StateCodec<TLeft> leftRows = new(join.LeftRows, node.Name);
    private readonly StateCodec<TRight> rightRows = new(join.RightRows, node.Name);
    private readonly StateCodec<TForeignKey> oldKeys = new(join.ForeignKeys, node.Name);
    private readonly StateCodec<TForeignKey> newKeys = new(join.ForeignKeys, node.Name);
    private readonly int partitions = node.Task.Host.PartitionCount(join.RequestTopic);
    private readonly ByteWriter buffer = new();

    public void Subscribe(Update<TKey, TLeft> update)
    {
        if (update.IsUnchanged || (!update.New.HasValue && !update.Old.HasValue))
            return;
        NullableBytes before = ForeignKey(update.Key, update.Old, oldKeys, isNew: false);
        NullableBytes now = ForeignKey(update.Key, update.New, newKeys, isNew: true);
        Subscription request = Request(update.Key, update.New);
        if (join.IsLeftJoin || now.HasValue)
        {
            bool moves = before.HasValue && before != now;
            if (moves)
                Send(request, before, SubscriptionAction.Remove, update.TimeMs);
            Send(
                request,
                now,
                moves || join.IsLeftJoin ? SubscriptionAction.AddAndAnswer : SubscriptionAction.AddAndAnswerIfFound,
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
        if (row.HasValue && (answer.Row is not null || join.IsLeftJoin))
        {
            TRight other = answer.Row is { } bytes ? rightRows.Read(bytes) : default!;
            result = node.MapRow(
                (join.Joiner, row.Value, other),
                static pair => new Maybe<TResult>(pair.Joiner(pair.Value, pair.other)),
                isNew: true
            );
        }

        results.WriteThrough(resultKey(key).Memory, key, result, message.TimeMs);
    }

    private void Renew(TKey key, Maybe<TLeft> row, long timeMs)
    {
        NullableBytes foreignKey = ForeignKey(key, row, newKeys, isNew: false);
        if (foreignKey.HasValue || join.IsLeftJoin)
            Send(
                Request(key, row),
                foreignKey,
                join.IsLeftJoin ? SubscriptionAction.AddAndAnswer : SubscriptionAction.AddAndAnswerIfFound,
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
            ? join.ForeignKeys.PartitionOf(foreignKey.Span, partitions)
            : node.Task.Id.Partition % partitions;
        node.Task.Produce(
            join.RequestTopic,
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
                    (join.ForeignKeyOf, key, row.Value),
                    static each => new Maybe<TForeignKey>(each.ForeignKeyOf(each.key, each.Value)),
                    isNew
                )
            )
            : NullableBytes.Null;
}
