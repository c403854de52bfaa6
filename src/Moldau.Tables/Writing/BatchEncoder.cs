using System.Collections.Concurrent;
using Moldau.Tables.Columns;
using Moldau.Tables.Parquet;

namespace Moldau.Tables.Writing;

/// <summary>
/// Encodes the rows of batches, a large one on two threads. All tables of a worker share its buffers, of which each busy thread has one set.
/// Thread-safe.
/// </summary>
/// <param name="compute">Runs work on a thread for computing.</param>
internal sealed class BatchEncoder(Func<Action, Task> compute)
{
    // Below this, encoding takes about as long as handing it to another thread.
    private const int SharedRowsMin = 1000;

    private const int IdleMax = 4;

    private readonly ConcurrentStack<LeafEncoder> idle = new();

    /// <summary>Returns the leaves of some rows, in their order.</summary>
    public async Task<EncodedLeaf[]> EncodeAsync(TableLeaf[] leaves, Column root, ReadOnlyMemory<int> rows)
    {
        var encoded = new EncodedLeaf[leaves.Length];
        // Reading a column moves its cursor, so the leaves of a top-level column stay on one thread.
        ConcurrentQueue<IEnumerable<(int Index, TableLeaf Leaf)>> columns = new(
            leaves.Index().GroupBy(static each => each.Item.Steps[0].Id)
        );
        await (rows.Length < SharedRowsMin ? compute(Work) : Task.WhenAll(compute(Work), compute(Work)));
        return encoded;

        void Work()
        {
            LeafEncoder encoder = idle.TryPop(out LeafEncoder? used) ? used : new LeafEncoder();
            while (columns.TryDequeue(out IEnumerable<(int Index, TableLeaf Leaf)>? column))
            {
                foreach ((int index, TableLeaf leaf) in column)
                    encoded[index] = encoder.Encode(leaf, (_, values) => values.Shred(root, leaf, rows.Span));
            }
            if (idle.Count < IdleMax)
                idle.Push(encoder);
        }
    }
}
