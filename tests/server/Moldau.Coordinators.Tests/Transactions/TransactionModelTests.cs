using Moldau.Coordinators.Runtime;
using Moldau.Coordinators.Transactions;
using Moldau.Protocol;
using Moldau.Protocol.Messages;

namespace Moldau.Coordinators.Tests.Transactions;

/// <summary>
/// Plays random requests of several producers, with late commits, refused markers, timeouts and coordinators that load the log again.
/// </summary>
public sealed class TransactionModelTests
{
    private const int Steps = 400;

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    public void No_transaction_is_torn_and_no_epoch_goes_back(short version)
    {
        for (int seed = 1; seed <= 200; seed++)
            new Model(version, seed).Play();
    }

    private sealed class Model(short version, int seed)
    {
        private static readonly string[] Ids = ["a", "b"];

        private readonly Random random = new(seed);
        private readonly TransactionDriver driver = new(version);
        private readonly Dictionary<string, (long Producer, short Epoch)> producers = [];
        private readonly Dictionary<string, (long Producer, short Epoch)> latest = [];

        // By producer id and epoch of the marker: how each transaction has ended.
        private readonly Dictionary<(long, short), bool> decisions = [];

        public void Play()
        {
            for (int i = 0; i < Steps; i++)
            {
                Step(Ids[random.Next(Ids.Length)]);
                CheckMarkers();
            }

            driver.CommitsAtOnce = driver.WritesMarkers = true;
            driver.Reload();
            driver.AnswerMarkers();
            driver.Advance(1_000_000);
            foreach (string id in Ids)
            {
                DescribeTransactionsResponse.TransactionStateEntry state = driver.Describe(id);
                bool isSettled = state.ErrorCode != 0 || state.TransactionState is "Empty" or "CompleteCommit" or "CompleteAbort";
                Assert.True(isSettled, $"seed {seed}: {id} stays in {state.TransactionState}");
            }
        }

        private void Step(string id)
        {
            switch (random.Next(12))
            {
                case 0:
                    Initialize(id);
                    break;
                case < 5:
                    Ask(id, (shard, now, token, producer) =>
                        shard.AddPartitions(
                            now,
                            new TransactionOwner(id, new ProducerId(producer.Producer), producer.Epoch),
                            [new TopicPartition("t", random.Next(3))],
                            version,
                            token
                        )
                    );
                    break;
                case < 8:
                    bool committed = random.Next(2) == 0;
                    if (
                        Ask(id, (shard, now, token, producer) =>
                            driver.End(shard, now, token, id, producer.Producer, producer.Epoch, committed)
                        )
                        is EndTxnResponse { ErrorCode: 0, ProducerEpoch: >= 0 } ended
                    )
                        producers[id] = (ended.ProducerId, ended.ProducerEpoch);
                    break;
                case 8:
                    driver.AnswerMarkers(random.Next(2) == 0 ? ErrorCode.None : ErrorCode.NotLeaderOrFollower);
                    break;
                case 9:
                    driver.WritesMarkers = random.Next(2) == 0;
                    driver.CommitsAtOnce = random.Next(3) > 0;
                    driver.Commit();
                    break;
                case 10:
                    driver.Advance(random.Next(30_000));
                    break;
                default:
                    driver.Reload();
                    break;
            }
        }

        private void Initialize(string id)
        {
            var request = new InitProducerIdRequest
            {
                TransactionalId = id,
                TransactionTimeoutMs = 20_000,
                ProducerId = -1,
                ProducerEpoch = -1,
            };
            ReplyToken token = driver.Begin((shard, now, asked) => shard.InitProducerId(now, request, asked));
            if (driver.Find(token) is not InitProducerIdResponse { ErrorCode: 0 } given)
                return;
            producers[id] = (given.ProducerId, given.ProducerEpoch);
            (long, short) before = latest.GetValueOrDefault(id, (-1L, (short)-1));
            Assert.True((given.ProducerId, given.ProducerEpoch).CompareTo(before) > 0, $"seed {seed}: {id} gets an epoch again");
            latest[id] = producers[id];
        }

        private object? Ask(string id, Func<TransactionShard, long, ReplyToken, (long Producer, short Epoch), CoordinatorResult> operation)
        {
            if (!producers.TryGetValue(id, out (long Producer, short Epoch) producer))
                return null;
            return driver.Find(driver.Begin((shard, now, token) => operation(shard, now, token, producer)));
        }

        // With an epoch for all transactions, a commit and an abort may follow each other in the same one.
        private void CheckMarkers()
        {
            foreach (WriteMarker marker in driver.Markers)
            {
                (long, short) key = (marker.End.Producer, marker.End.Epoch);
                if (version >= 2 && decisions.TryGetValue(key, out bool decided))
                    Assert.True(decided == marker.End.IsCommitted, $"seed {seed}: {key} is committed and aborted");
                decisions[key] = marker.End.IsCommitted;
            }

            driver.Markers.Clear();
        }
    }
}
