using System.Diagnostics.CodeAnalysis;

namespace Moldau.Declarative;

/// <summary>Represents a line of a file; the line is 0 for the file as a whole.</summary>
internal readonly record struct Place(string File, int Line)
{
    /// <summary>Returns the exception for a problem at this place.</summary>
    public ResourceException Error(string problem) => new($"{this}: {problem}");

    /// <inheritdoc/>
    public override string ToString() => Line > 0 ? $"{File}, line {Line}" : File;
}

/// <summary>
/// Thrown if resources are invalid, or do not fit the cluster. Nothing has been changed. The message has a line for each problem.
/// </summary>
[SuppressMessage("Design", "CA1064", Justification = "Caught within the program.")]
internal sealed class ResourceException(string message) : Exception(message);

/// <summary>Collects problems, so that one run reports more than the first.</summary>
internal sealed class ProblemList
{
    private readonly List<string> problems = [];

    /// <exception cref="ResourceException">There are too many to go on.</exception>
    public void Add(ResourceException problem)
    {
        if (problems.Count < Limits.Problems)
            problems.Add(problem.Message);
        if (problems.Count == Limits.Problems)
            ThrowIfAny();
    }

    /// <summary>Runs an action for each item, and goes on after a problem.</summary>
    public void ForEach<T>(IEnumerable<T> items, Action<T> action)
    {
        foreach (T item in items)
        {
            try
            {
                action(item);
            }
            catch (ResourceException problem)
            {
                Add(problem);
            }
        }
    }

    /// <exception cref="ResourceException">There is a problem.</exception>
    public void ThrowIfAny()
    {
        if (problems.Count > 0)
            throw new ResourceException(string.Join('\n', problems));
    }
}
