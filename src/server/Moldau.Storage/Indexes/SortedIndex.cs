namespace Moldau.Storage.Indexes;

/// <summary>Represents an index whose entries rise, so that they are found by binary search.</summary>
/// <param name="file">The file.</param>
internal abstract class SortedIndex<T>(IndexFile file)
    where T : struct
{
    public IndexFile File => file;

    /// <summary>Gets the last entry, or <see cref="Start"/>.</summary>
    public T Last
    {
        get
        {
            IndexFile.Reader reader = file.Read();
            return LastOf(reader, reader.Count);
        }
    }

    /// <summary>Gets what stands for the start of the segment, before the first entry.</summary>
    protected abstract T Start { get; }

    public abstract T Entry(IndexFile.Reader reader, int index);

    /// <summary>Returns the last of some first entries; <see cref="Start"/> for none.</summary>
    protected T LastOf(IndexFile.Reader reader, int count) => count == 0 ? Start : Entry(reader, count - 1);

    /// <summary>Returns the place of the first entry in a range that fails a test, or the end of the range.</summary>
    protected int CountWhile(IndexFile.Reader reader, int high, long argument, Func<T, long, bool> test, int low = 0)
    {
        while (low < high)
        {
            int middle = (low + high) >>> 1;
            if (test(Entry(reader, middle), argument))
                low = middle + 1;
            else
                high = middle;
        }

        return low;
    }
}
