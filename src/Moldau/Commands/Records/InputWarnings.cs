namespace Moldau.Commands.Records;

/// <summary>Reports what is ignored or doubtful in the lines of an input. Each warning appears once, with the first line that has it.</summary>
/// <param name="write">Prints a warning.</param>
internal sealed class InputWarnings(Action<string> write)
{
    // Each line can have fields with new names.
    private const int WarningsMax = 20;

    private readonly HashSet<string> known = new(StringComparer.Ordinal);

    /// <summary>Gets or sets the number of the line that is being parsed.</summary>
    public long Line { get; set; } = 1;

    /// <summary>Reports a warning about the current line, unless an earlier line had it.</summary>
    public void Add(string warning)
    {
        if (known.Count > WarningsMax || !known.Add(warning))
            return;
        write(
            known.Count > WarningsMax
                ? $"line {Line}: further warnings about the input are not shown"
                : $"line {Line}: {warning}. This warning is not repeated for later lines"
        );
    }
}
