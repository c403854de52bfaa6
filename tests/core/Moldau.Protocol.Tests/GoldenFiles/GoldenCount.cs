namespace Moldau.Protocol.Tests.GoldenFiles;

/// <summary>Results of the golden cases of one file.</summary>
/// <param name="file">Name of the file.</param>
internal sealed class GoldenCount(string file)
{
    private readonly List<string> faults = [];

    /// <summary>Gets the name of the file, without <c>.gz</c>.</summary>
    public string File { get; } = file;

    /// <summary>Gets the number of cases with the expected result.</summary>
    public int Right { get; private set; }

    /// <summary>
    /// Gets how many of the <see cref="Right"/> cases are corrupt bytes that Apache Kafka accepts and that are refused here on purpose.
    /// </summary>
    public int Stricter { get; private set; }

    /// <summary>Gets the number of cases with an unexpected result.</summary>
    public int Wrong { get; private set; }

    /// <summary>Gets the number of lines in a form that has no check.</summary>
    public int Unknown { get; private set; }

    /// <summary>Gets descriptions of the first wrong cases.</summary>
    public IReadOnlyList<string> Faults => faults;

    /// <summary>Counts a right case.</summary>
    public void AddRight() => Right++;

    /// <summary>Counts a right case that Apache Kafka accepts and that is refused here on purpose.</summary>
    public void AddStricter()
    {
        Right++;
        Stricter++;
    }

    /// <summary>Counts and describes a wrong case.</summary>
    public void AddWrong(string fault)
    {
        Wrong++;
        if (faults.Count < Limits.DescribedFaults)
            faults.Add(fault);
    }

    /// <summary>Counts a line in a form that has no check.</summary>
    public void AddUnknown() => Unknown++;
}

/// <summary>Results of the golden cases of a folder.</summary>
/// <param name="Files">The results of each file.</param>
internal sealed record GoldenReport(IReadOnlyList<GoldenCount> Files)
{
    /// <summary>Gets the number of right cases in all files.</summary>
    public int Right => Files.Sum(file => file.Right);

    /// <summary>Gets how many of the <see cref="Right"/> cases Apache Kafka accepts and are refused here on purpose.</summary>
    public int Stricter => Files.Sum(file => file.Stricter);

    /// <summary>Gets the number of wrong cases in all files.</summary>
    public int Wrong => Files.Sum(file => file.Wrong);

    /// <summary>Gets descriptions of the first wrong cases of each file.</summary>
    public IEnumerable<string> Faults => Files.SelectMany(file => file.Faults);
}
