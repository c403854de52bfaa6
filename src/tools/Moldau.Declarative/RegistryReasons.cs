namespace Moldau.Declarative;

/// <summary>Explains why a registry finds a schema incompatible.</summary>
internal static class RegistryReasons
{
    /// <summary>Returns the objections of a compatibility check as sentences.</summary>
    public static string[] In(IEnumerable<string> problems) => [.. problems.Select(Explain).OfType<string>().Distinct()];

    // Registries answer with {errorType:'…', description:'…', additionalInfo:'…'}, and with the earlier schema, which is known.
    private static string? Explain(string problem)
    {
        const string Description = "description:",
            Info = "', additionalInfo:";
        int start = problem.IndexOf(Description, StringComparison.Ordinal) + Description.Length + 1;
        if (start <= Description.Length)
            return problem.StartsWith('{') ? null : problem;
        int end = problem.IndexOf(Info, start, StringComparison.Ordinal);
        if (end < 0)
            return problem[start..Math.Max(start, problem.Length - 2)];
        string text = problem[start..end],
            info = problem[(end + Info.Length)..].Trim('\'', '}');
        return text.Contains(info, StringComparison.Ordinal) ? text : $"{text}: {info}";
    }
}
