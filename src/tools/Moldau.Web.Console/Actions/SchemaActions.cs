using Moldau.Client.Schemas;
using Moldau.Client.Schemas.Registry;
using Moldau.Declarative;
using Moldau.Operations.Registries;
using Moldau.Schemas;
using Moldau.Web.Forms;
using Moldau.Web.Markup;
using Moldau.Web.Pages;

namespace Moldau.Web.Actions;

/// <summary>Registers and deletes schemas, and sets how they are compared. The registry decides what the visitor may.</summary>
internal static class SchemaActions
{
    private const string Section = "schemas";

    // The registry's code for a name that no subject can have.
    private const int InvalidSubject = 42208;

    private static readonly Field Subject = Field.Subject("subject", "Subject");

    private static readonly Field Type = new("type", "Language", FieldKind.Choice)
    {
        Options = [.. Enum.GetValues<SchemaType>().Select(static each => ($"{each}", SubjectVersion.NameOf(each)))],
    };

    private static readonly Field Level = new("level", "Compatibility", FieldKind.Choice)
    {
        Options = [("", "as for all subjects"), .. CompatibilityNames.All.Select(static name => (name, name))],
    };

    /// <summary>Gets the form that registers the next version of a subject, unless the subject has the schema.</summary>
    public static Form Register { get; } =
        new(
            "register-schema",
            "Register schema",
            "Register",
            RegisterAsync,
            new Field("subject", "Subject")
            {
                IsRequired = true,
                IsName = true,
                Placeholder = "orders-value",
            },
            Type,
            new("schema", "Schema", FieldKind.Lines) { IsRequired = true, Rows = 18 },
            new("references", "Uses", FieldKind.Lines) { Placeholder = "NAME=SUBJECT:VERSION on each line" }
        )
        {
            Section = Section,
            Preview = new("check-schema", "Check", SchemaEditor.CheckAsync),
        };

    public static Form SetLevel { get; } =
        new("set-compatibility", "Edit compatibility", "Set", SetLevelAsync, Subject, Level) { Section = Section };

    /// <summary>Gets the form that deletes a version or a subject softly.</summary>
    public static Form Delete { get; } =
        new(
            "delete-schema",
            "Delete",
            "Delete",
            DeleteAsync,
            Subject,
            Field.Subject("version", "Version"),
            new("all", "All versions, not only this one", FieldKind.Check),
            Field.Confirmation("the name of the subject")
        )
        {
            Section = Section,
            Emphasis = Emphasis.Danger,
            Hint = "Producers cannot use it any more. Records that were written with it can still be read.",
        };

    /// <summary>Returns the schema in the fields of <see cref="Register"/>.</summary>
    public static SchemaDocument SchemaOf(FormRequest form) =>
        new(
            Enum.Parse<SchemaType>(form.Chosen(Type)),
            form["schema"] is { Length: > 0 } typed ? typed : throw PageRequest.Mistake("schema", "Schema is missing."),
            form.Parse<SchemaReference[]>("references", static text =>
                [
                    .. text.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
                        .Select(static line => SchemaText.ParseReference("Uses", line)),
                ]
            )
        );

    private static async Task<Outcome> RegisterAsync(FormRequest form)
    {
        string subject = form.Required("subject");
        SchemaDocument schema = SchemaOf(form);
        using RegistryApi registry = form.Schemas.OpenToChange(form.Cluster.Timeout);
        await form.CheckAsync(static _ => Task.CompletedTask);
        int[] earlier = await registry.LiveVersionsAsync(subject);
        try
        {
            // The registration looks the schema up afterwards.
            SubjectVersion registered = await registry.RegisterAsync(subject, schema);
            string result = earlier.Contains(registered.Version) ? "had this schema already, as" : "has this schema as";
            return new Outcome(
                $"{AddressOf(registered.Subject)}&version={registered.Version}",
                $"{Names.Shown(subject)} {result} version {registered.Version}."
            );
        }
        catch (SchemaRegistryException e) when (e.Status == 409)
        {
            string[] reasons = RegistryReasons.In(await registry.CheckAsync(subject, schema));
            throw PageRequest.Mistake(
                "schema",
                reasons.Length > 0 ? $"It is not compatible with the earlier versions. {string.Join(". ", reasons)}." : e.Message,
                409
            );
        }
        catch (SchemaRegistryException e) when (e.Status == 422)
        {
            throw PageRequest.Mistake(e.RegistryCode == InvalidSubject ? "subject" : "schema", e.Message, 422);
        }
    }

    private static async Task<Outcome> SetLevelAsync(FormRequest form)
    {
        string subject = form.Required("subject"),
            level = form.Chosen(Level);
        using RegistryApi registry = form.Schemas.OpenToChange(form.Cluster.Timeout);
        // The registry would keep the level for the next subject of this name.
        if ((await registry.LiveVersionsAsync(subject)).Length == 0)
            throw new PageException(404, $"There is no subject '{subject}'. It may have been deleted.");
        if (level.Length > 0 || (await registry.LevelAsync(subject)).IsOwn)
            await registry.SetLevelAsync(subject, level.Length == 0 ? null : level.ToUpperInvariant());
        string result = level.Length > 0 ? level : "that of all subjects";
        return await form.ReadBackAsync(AddressOf(subject), $"The compatibility of {Names.Shown(subject)} is {result}.", async () =>
            await registry.LevelAsync(subject) is var now && (now.IsOwn ? now.Level : "").Equals(level, StringComparison.OrdinalIgnoreCase)
        );
    }

    private static async Task<Outcome> DeleteAsync(FormRequest form)
    {
        string subject = form.Confirmed("subject");
        int? version = form["all"].Length > 0 ? null : form.Number("version");
        using RegistryApi registry = form.Schemas.OpenToChange(form.Cluster.Timeout);
        int[] deleted = await registry.DeleteAsync(subject, version is null ? null : $"{version}", isPermanent: false);
        return await form.ReadBackAsync(
            $"schemas?q={Uri.EscapeDataString(subject)}",
            $"Deleted version {string.Join(", ", deleted)} of {Names.Shown(subject)}.",
            async () => !(await registry.LiveVersionsAsync(subject)).Intersect(deleted).Any()
        );
    }

    private static string AddressOf(string subject) => $"schema?subject={Uri.EscapeDataString(subject)}";
}
