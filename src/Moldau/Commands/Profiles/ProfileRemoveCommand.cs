using System.CommandLine;

namespace Moldau.Commands.Profiles;

/// <summary><c>moldau profile remove</c>.</summary>
internal static class ProfileRemoveCommand
{
    private static readonly Argument<string> Name = new("NAME") { Description = "The profile." };

    public static Command Create()
    {
        var command = new Command("remove", "Delete a saved profile.") { Name, DryRun.Option };
        command.SetAction(static parsed =>
        {
            string name = parsed.GetValue(Name)!;
            bool isDryRun = parsed.GetValue(DryRun.Option);
            ProfileStore.Open().Remove(name, isDryRun);
            return ResultReport.Succeeded(parsed.GetValue(Session.JsonOption), isDryRun ? "would remove" : "removed", name);
        });
        return command.WithExamples("moldau profile remove prod");
    }
}
