using Moldau.Operations.Diagnosing.Observing;
using Moldau.Registry;
using Moldau.Registry.Store;

namespace Moldau.Operations.Diagnosing.Rules;

/// <summary>Finds ids that another schema registry has given to two schemas.</summary>
internal static class SchemaRules
{
    private const int FindingsMax = 20;

    public static IEnumerable<Finding> Apply(Evidence evidence) =>
        from conflict in evidence.SchemaConflicts.OrderBy(static each => each.IsReplaced).Take(FindingsMax)
        select new Finding(
            RuleNames.SchemaIdShared,
            // That record goes with the next compaction, and nothing that a user does removes it earlier.
            conflict.IsReplaced
                ? Severity.Notice
                : Severity.Warning,
            Subject.Topic(SchemaLog.Topic),
            $"Topic {SchemaLog.Topic} has two schemas with the id {conflict.Id}. "
                + $"The registry serves the first{(conflict.Holder is null ? "" : $", of {conflict.Holder},")} "
                + $"and ignores the later one, version {conflict.Version} of {conflict.Subject}: "
                + "records that were written with it are read with the wrong schema.",
            [
                new Remedy("This shows both schemas.", ShellCommand.Of("consume", SchemaLog.Topic).With("--from", "beginning")),
                RemedyFor(conflict),
            ]
        );

    private static Remedy RemedyFor(IdConflict conflict) =>
        new(
            $"Register the ignored schema again for {conflict.Subject}, which gives it an id of its own, and restart its producers."
                + (
                    conflict.IsReplaced
                        ? ""
                        : $" If the subject has later versions, import it as version {conflict.Version} with an unused id."
                )
        );
}
