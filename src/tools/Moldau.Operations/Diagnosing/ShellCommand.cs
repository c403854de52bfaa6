using System.Buffers;
using System.Globalization;
using System.Text;

namespace Moldau.Operations.Diagnosing;

/// <summary>Represents a command line of <c>moldau</c> that can be pasted into a shell, whatever the names in it contain.</summary>
internal sealed class ShellCommand
{
    private static readonly SearchValues<char> Plain = SearchValues.Create(
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.,:/=+"
    );

    private readonly string[] path,
        names,
        options;

    private ShellCommand(string[] path, string[] names, string[] options)
    {
        this.path = path;
        this.names = names;
        this.options = options;
    }

    /// <summary>Gets the arguments of the program. Names follow <c>--</c> if one of them is no plain word.</summary>
    public IReadOnlyList<string> Arguments =>
        names.Any(IsSpecial) ? [.. path, .. options, "--", .. names] : [.. path, .. names, .. options];

    /// <summary>Gets whether the command works on files or an object store, and so takes no options for a connection.</summary>
    public bool IsOffline => path[0] is "backup" or "connector" or "log" or "restore" or "security" or "start" or "storage" or "store";

    /// <summary>Returns a command.</summary>
    /// <param name="path">The words that select it, such as <c>group describe</c>.</param>
    /// <param name="names">Its positional arguments.</param>
    public static ShellCommand Of(string path, params string[] names) => new(path.Split(' '), names, []);

    /// <summary>Returns this command with an option that has no value.</summary>
    public ShellCommand With(string flag) => new(path, names, [.. options, flag]);

    /// <summary>Returns this command with an option.</summary>
    public ShellCommand With(string option, string value) =>
        new(path, names, IsSpecial(value) ? [.. options, $"{option}={value}"] : [.. options, option, value]);

    /// <summary>Returns this command with an option.</summary>
    public ShellCommand With(string option, long value) => With(option, value.ToString(CultureInfo.InvariantCulture));

    /// <summary>Returns the line for a POSIX shell.</summary>
    public override string ToString() => string.Join(' ', Arguments.Select(Quote).Prepend("moldau"));

    // An option, or a file with further arguments.
    private static bool IsSpecial(string word) => word is ['-' or '@', ..];

    private static string Quote(string word)
    {
        if (word.Length > 0 && !word.AsSpan().ContainsAnyExcept(Plain))
            return word;
        if (!word.Any(char.IsControl))
            return $"'{word.Replace("'", @"'\''", StringComparison.Ordinal)}'";
        // Control characters must not reach a terminal. Bash and zsh read them from escapes.
        var quoted = new StringBuilder("$'");
        foreach (byte each in Encoding.UTF8.GetBytes(word))
            quoted.Append(Plain.Contains((char)each) ? $"{(char)each}" : $"\\x{each:x2}");
        return quoted.Append('\'').ToString();
    }
}
