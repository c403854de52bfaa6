using System.Collections.Immutable;
using Moldau.Simulation;
using Moldau.Streams.Contract;
using Moldau.Streams.Disk;

namespace Moldau.Streams.Cluster.Tests.Disk;

/// <summary>Compares a store with a sorted dictionary, through commits, aborts, flushes, merges, crashes and power cuts.</summary>
public sealed class StoreModelTests
{
    public static TheoryData<int> AllSeeds => Seeds.OfCost(2);

    [Theory, MemberData(nameof(AllSeeds))]
    public void A_store_has_its_writes_and_after_a_power_cut_the_committed_state_of_its_checkpoint(int seed) =>
        new Model(seed).Run(steps: 4000);

    private sealed class Model
    {
        private readonly StoreBench bench;
        private readonly SeededRandom random;

        // The state after each commit, by its offset.
        private readonly List<ImmutableSortedDictionary<string, string>> committed =
        [
            ImmutableSortedDictionary.Create<string, string>(StringComparer.Ordinal),
        ];
        private ImmutableSortedDictionary<string, string> current;
        private UncommittedStore store;
        private long saved;

        public Model(int seed)
        {
            bench = new StoreBench(seed, blockBytes: seed % 2 == 0 ? 32 : 256, cacheBytes: 4096);
            random = bench.Random;
            (current, store) = (committed[0], new UncommittedStore(bench.Store));
        }

        public void Run(int steps)
        {
            for (int step = 0; step < steps; step++)
            {
                try
                {
                    Step();
                }
                catch (PowerCutException)
                {
                    Crash(losesPower: random.Chance(700));
                }
            }
        }

        private void Step()
        {
            switch (random.Below(1000))
            {
                case < 620:
                    Write();
                    break;
                case < 760:
                    Compare();
                    break;
                case < 830:
                    committed.Add(current);
                    store.Commit(bench.Store.Checkpoint.With(0, committed.Count - 1));
                    break;
                case < 840:
                    (current, store) = (committed[^1], new UncommittedStore(bench.Store));
                    break;
                case < 880:
                    bench.Store.BeginFlush();
                    break;
                case < 993:
                    bench.RunJob();
                    bench.Store.Maintain();
                    break;
                case < 995:
                    bench.Settle();
                    saved = bench.Store.Flushed.Progress;
                    break;
                case < 999:
                    bench.Storage.Disk.CutAt(bench.Storage.Disk.OperationCount + 1 + random.Below(30));
                    break;
                default:
                    bench.Await(bench.Store.CloseAsync());
                    saved = committed.Count - 1;
                    Crash(losesPower: false);
                    break;
            }
        }

        private void Write()
        {
            byte[] key = Key();
            string text = Convert.ToHexString(key);
            if (random.Chance(10))
            {
                byte[] end = [(byte)(key[0] + random.Below(4)), .. Key()[1..]];
                store.DeleteRange(key, end);
                current = current.RemoveRange(Within(current, key, end).Select(static entry => entry.Key));
            }
            else if (random.Chance(250))
            {
                store.Delete(key);
                current = current.Remove(text);
            }
            else
            {
                byte[] value = new byte[random.Below(random.Chance(20) ? 600 : 12)];
                random.Fill(value);
                store.Put(key, value);
                current = current.SetItem(text, Convert.ToHexString(value));
            }
        }

        private void Compare()
        {
            // The committed state is what queries see.
            (IOrderedReader reader, ImmutableSortedDictionary<string, string> expected) = random.Chance(700)
                ? ((IOrderedReader)store, current)
                : (bench.Store, committed[^1]);
            byte[] key = Key(),
                end = [(byte)(key[0] + random.Below(6)), .. Key()[1..]];
            Assert.Equal(
                expected.GetValueOrDefault(Convert.ToHexString(key)),
                reader.TryGet(key, out ReadOnlyMemory<byte> value) ? Convert.ToHexString(value.Span) : null
            );
            bool backward = random.Chance(500);
            IEnumerable<(string, string)> range = Within(expected, key, end);
            Assert.Equal(backward ? range.Reverse() : range, StoreBench.Read(reader, key, end, backward));
        }

        private void Crash(bool losesPower)
        {
            if (losesPower)
                bench.Storage.Disk.PowerCut();
            else
                bench.Storage.Disk.Kill();
            bench.Open();
            int offset = (int)bench.Store.Checkpoint.Progress;
            Assert.InRange(offset, losesPower ? 0 : saved, committed.Count - 1);
            Assert.Equal(Within(committed[offset], [], [255]), StoreBench.Read(bench.Store, [], [255]));
            committed.RemoveRange(offset + 1, committed.Count - offset - 1);
            (current, store, saved) = (committed[^1], new UncommittedStore(bench.Store), offset);
            // The system flushes names by itself now and then.
            bench.Storage.Disk.FlushDirectory(bench.Storage.Name);
        }

        private byte[] Key() => random.Chance(50) ? [(byte)random.Below(24)] : [(byte)random.Below(24), (byte)(random.Below(18) * 15)];

        private static IEnumerable<(string Key, string Value)> Within(
            ImmutableSortedDictionary<string, string> state,
            byte[] from,
            byte[] to
        )
        {
            (string low, string high) = (Convert.ToHexString(from), Convert.ToHexString(to));
            return state
                .Where(entry => string.CompareOrdinal(entry.Key, low) >= 0 && string.CompareOrdinal(entry.Key, high) < 0)
                .Select(static entry => (entry.Key, entry.Value));
        }
    }
}
