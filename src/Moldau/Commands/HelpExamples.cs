using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace Moldau.Commands;

/// <summary>Adds examples to the end of a command's help.</summary>
internal static class HelpExamples
{
    private static readonly Dictionary<Command, string[]> Examples = [];

    /// <summary>Sets the example lines of a command. Lines that begin with # are comments.</summary>
    public static T WithExamples<T>(this T command, params string[] lines)
        where T : Command
    {
        Examples[command] = lines;
        return command;
    }

    /// <summary>Returns the example lines of a command.</summary>
    public static IReadOnlyList<string> Of(Command command) => Examples.GetValueOrDefault(command, []);

    /// <summary>Makes the help option of all commands print their examples.</summary>
    public static void AddTo(RootCommand root)
    {
        HelpOption help = root.Options.OfType<HelpOption>().Single();
        help.Action = new HelpWithExamples((HelpAction)help.Action!);
    }

    private sealed class HelpWithExamples(HelpAction plain) : SynchronousCommandLineAction
    {
        public override int Invoke(ParseResult parseResult)
        {
            int code = plain.Invoke(parseResult);
            if (Of(parseResult.CommandResult.Command) is not { Count: > 0 } lines)
                return code;
            TextWriter target = parseResult.InvocationConfiguration.Output;
            target.WriteLine("Examples:");
            foreach (string line in lines)
                target.WriteLine($"  {line}");
            target.WriteLine();
            return code;
        }
    }
}
