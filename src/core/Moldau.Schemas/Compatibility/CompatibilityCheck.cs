namespace Moldau.Schemas.Compatibility;

/// <summary>Represents a version of a schema with which a new one is compared.</summary>
/// <param name="Version">The number of the version; null if there is none.</param>
/// <param name="Schema">The schema.</param>
public readonly record struct SchemaVersion(int? Version, ParsedSchema Schema);

/// <summary>Compares a new schema with earlier versions. The messages are those of Confluent's registry.</summary>
public static class CompatibilityCheck
{
    private const int ShownTextMax = 10 * 1024;

    /// <summary>Returns why a schema cannot follow earlier versions; nothing if it can.</summary>
    /// <param name="level">The rule.</param>
    /// <param name="candidate">The new schema.</param>
    /// <param name="versions">The earlier versions, the latest one last.</param>
    /// <param name="isLenient">Whether properties of JSON objects can come and go: the policy LENIENT of Confluent's registry.</param>
    public static IReadOnlyList<string> FindProblems(
        CompatibilityLevel level,
        ParsedSchema candidate,
        IReadOnlyList<SchemaVersion> versions,
        bool isLenient = false
    )
    {
        if (level == CompatibilityLevel.None || versions.Count == 0)
            return [];
        bool isTransitive =
            level is CompatibilityLevel.BackwardTransitive or CompatibilityLevel.ForwardTransitive or CompatibilityLevel.FullTransitive;
        foreach (SchemaVersion version in isTransitive ? versions.Reverse() : [versions[^1]])
        {
            List<string> problems = Compare(level, candidate, version, isLenient);
            if (problems.Count > 0)
                return problems;
        }

        return [];
    }

    private static List<string> Compare(CompatibilityLevel level, ParsedSchema candidate, SchemaVersion earlier, bool isLenient)
    {
        if (candidate.Type != earlier.Schema.Type)
            return ["Incompatible because of different schema type"];
        List<string> problems = [];
        if (level is not (CompatibilityLevel.Backward or CompatibilityLevel.BackwardTransitive))
            problems.AddRange(Describe(earlier.Schema, candidate, "old", "new", isLenient));
        if (level is not (CompatibilityLevel.Forward or CompatibilityLevel.ForwardTransitive))
            problems.AddRange(Describe(candidate, earlier.Schema, "new", "old", isLenient));
        if (problems.Count == 0)
            return problems;
        if (earlier.Version is { } version)
            problems.Add($"{{oldSchemaVersion: {version}}}");
        string text = earlier.Schema.Text;
        problems.Add(text.Length <= ShownTextMax ? $"{{oldSchema: '{text}'}}" : $"{{oldSchema: <truncated> '{text[..ShownTextMax]}...'}}");
        return problems;
    }

    private static IEnumerable<string> Describe(
        ParsedSchema reader,
        ParsedSchema writer,
        string readerName,
        string writerName,
        bool isLenient
    )
    {
        try
        {
            return (isLenient ? reader.FindMajorDifferences(writer) : reader.FindDifferences(writer)).Select(difference =>
                difference.Describe(readerName, writerName)
            );
        }
        catch (SchemaException error)
        {
            return [$"Unexpected exception during compatibility check: {error.Message}"];
        }
    }
}
