using System.CommandLine;
using Moldau.Operations;

namespace Moldau.Commands.Profiles;

/// <summary><c>moldau profile use</c>.</summary>
internal static class ProfileUseCommand
{
    private static readonly Argument<string?> Name = new("NAME")
    {
        Description = "The profile that commands use from now on.",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private static readonly Option<bool> None = new("--none") { Description = "Use no profile." };

    public static Command Create()
    {
        var command = new Command("use", "Make a profile the default of all commands.") { Name, None };
        command.SetAction(Run);
        return command.WithExamples("moldau profile use prod", "moldau profile use --none");
    }

    private static int Run(ParseResult parsed)
    {
        string? name = parsed.GetValue(Name);
        if (name is null != parsed.GetValue(None))
            throw new UsageException("expected the name of a profile, or --none");
        ProfileStore.Open().Use(name);
        return ResultReport.Succeeded(parsed.GetValue(Session.JsonOption), "using", name ?? "no profile");
    }
}
