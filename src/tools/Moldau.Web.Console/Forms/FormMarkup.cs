using Moldau.Web.Markup;

namespace Moldau.Web.Forms;

/// <summary>Writes forms: in a dialog, in a page, or as one button. A mistake stands beside its field, and warnings below all fields.</summary>
internal static class FormMarkup
{
    /// <summary>Writes a button that opens the form in a modal dialog.</summary>
    /// <param name="html">The page.</param>
    /// <param name="form">The form.</param>
    /// <param name="values">Its content.</param>
    /// <param name="label">The text of the button; null for the title of the form.</param>
    public static void WriteDialog(Html html, Form form, FormValues values, string? label = null)
    {
        string id = IdOf(form, values);
        Dialog.Write(html, id, label ?? form.Title, form.Emphasis, () =>
            Write(html, form, values, html.Address, () => Dialog.WriteCancel(html, id))
        );
    }

    /// <summary>Writes the form as a part of a page.</summary>
    /// <param name="html">The page.</param>
    /// <param name="form">The form.</param>
    /// <param name="values">Its content.</param>
    /// <param name="back">The address to which Cancel leads.</param>
    public static void Write(Html html, Form form, FormValues values, string back) =>
        Write(html, form, values, back, () => html.Write($"<a class=\"button cancel\" href=\"{back}\">Cancel</a>"));

    /// <summary>Writes a form that has only subjects as one button, for a row of a table.</summary>
    /// <param name="html">The page.</param>
    /// <param name="form">The form.</param>
    /// <param name="values">Its subjects.</param>
    /// <param name="description">What the row is, for those who do not see it.</param>
    public static void WriteButton(Html html, Form form, FormValues values, string description)
    {
        Begin(html, form, values, html.Address, "button-only");
        html.Write($"<button aria-label=\"{form.Button}: {description}\">{form.Button}</button></form>");
    }

    private static string AddressOf(Form form, FormValues values, string? path = null) =>
        (path ?? form.Path)
        + FormFields
            .QueryOf(form.Fields.Where(static each => each.Kind == FieldKind.Subject).Select(each => (each.Name, values[each])))
            .TrimEnd('?');

    // The same in each refresh of a page.
    private static string IdOf(Form form, FormValues values) => $"form-{Form.Digest(AddressOf(form, values))}";

    private static void Begin(Html html, Form form, FormValues values, string back, string style) =>
        html.Write(
            $"""
            <form method="post" action="{AddressOf(
                form,
                values
            )}" class="{style}"><input type="hidden" name="token" value="{html.FormToken}">
            <input type="hidden" name="{FormRequest.Once}" value="{html.PageId}"><input type="hidden" name="{PageRequest.BackField}" value="{back}">
            """
        );

    private static void Write(Html html, Form form, FormValues values, string back, Action writeCancel)
    {
        Begin(html, form, values, back, "change");
        WriteSubjects(html, form, values);
        if ((values.Hint ?? form.Hint) is { Length: > 0 } hint)
            html.Write($"<p class=\"hint\">{hint}</p>");
        foreach (Field field in form.Fields)
            WriteField(html, field, values, $"{IdOf(form, values)}-{field.Name}");
        html.Write($"<p class=\"buttons\">");
        writeCancel();
        if (form.Preview is { } preview)
            html.Write($"<button formaction=\"{AddressOf(form, values, preview.Path)}\">{preview.Button}</button>");
        html.Write($"<button class=\"{(form.Emphasis == Emphasis.Danger ? "primary danger" : "primary")}\">{form.Button}</button></p>");
        WriteMessages(html, form, values, writeCancel);
        html.Write($"</form>");
    }

    private static void WriteSubjects(Html html, Form form, FormValues values)
    {
        Field[] shown = Array.FindAll(form.Fields, each =>
            each is { Kind: FieldKind.Subject, Label.Length: > 0 } && values[each].Length > 0
        );
        if (shown.Length == 0)
            return;
        html.Write($"<p class=\"subjects\">");
        foreach (Field field in shown)
            html.Write($"<span>{field.Label} <b>{Names.Shown(values[field])}</b></span> ");
        html.Write($"</p>");
    }

    private static void WriteMessages(Html html, Form form, FormValues values, Action writeCancel)
    {
        html.Write($"<div class=\"messages\">");
        if (html.Mistake is { } mistake && form.Find(mistake.Field) is null or { Kind: FieldKind.Subject or FieldKind.Hidden })
            html.Write($"<p class=\"bad\" role=\"alert\">{mistake.Message}</p>");
        if (values.Unaccepted is { } open)
        {
            foreach (string warning in open.Warnings)
                html.Write($"<p class=\"warning\" role=\"alert\">Warning: {ErrorWords.In(warning)}.</p>");
            html.Write($"<p class=\"buttons consent\">");
            writeCancel();
            html.Write(
                $"<button class=\"primary danger\" name=\"{FormRequest.Accepted}\" value=\"{open.Consent}\">Make the change</button></p>"
            );
        }

        html.Write($"</div>");
    }

    private static void WriteField(Html html, Field field, FormValues values, string id)
    {
        string value = values[field];
        if (field.Kind == FieldKind.Hidden)
            html.Write($"<input type=\"hidden\" name=\"{field.Name}\" value=\"{value}\">");
        if (field.Kind is FieldKind.Subject or FieldKind.Hidden)
            return;
        Mistake? mistake = html.MistakeIn(field.Name);
        if (field.Kind == FieldKind.Check)
        {
            html.Write($"<label class=\"choice\"><input type=\"checkbox\" name=\"{field.Name}\" value=\"1\"{html.ValidityOf(field.Name)}");
            html.Write($"{new Flag("checked", value.Length > 0)}> {field.Label}{mistake}</label>");
            return;
        }

        html.Write($"<label class=\"{(field.IsWide || field.Kind == FieldKind.Lines ? "wide" : "")}\">{field.Label} ");
        if (field.Kind == FieldKind.Choice)
            WriteChoice(html, field, value);
        else if (field.Kind == FieldKind.Lines)
            WriteLines(html, field, value);
        else
            WriteInput(html, field, value, values.Suggestions is var (name, offered) && name == field.Name ? (id, offered) : null);
        html.Write($"{mistake}</label>");
    }

    private static void WriteChoice(Html html, Field field, string chosen)
    {
        html.Write($"<select name=\"{field.Name}\"{html.ValidityOf(field.Name)}>");
        foreach ((string value, string text) in field.Options)
            html.Write($"<option value=\"{value}\"{new Flag("selected", value == chosen)}>{text}</option>");
        html.Write($"</select>");
    }

    // Browsers drop a line break at the beginning of a text area.
    private static void WriteLines(Html html, Field field, string value) =>
        html.Write(
            $"<textarea name=\"{field.Name}\"{new Flag("required", field.IsRequired)} rows=\"{field.Rows}\" spellcheck=\"false\" "
                + $"placeholder=\"{field.Placeholder}\"{html.ValidityOf(field.Name)}>\n{value}</textarea>"
        );

    private static void WriteInput(Html html, Field field, string value, (string Id, IEnumerable<string> Values)? suggestions)
    {
        html.Write($"<input name=\"{field.Name}\"{new Flag("required", field.IsRequired)}{html.ValidityOf(field.Name)}");
        // A page may stay in the browser's history.
        if (field.Kind == FieldKind.Password)
            html.Write($" type=\"password\" autocomplete=\"new-password\"");
        else
            html.Write(
                $" value=\"{value}\" placeholder=\"{field.Placeholder}\" autocomplete=\"off\" autocapitalize=\"none\" spellcheck=\"false\""
            );
        if (suggestions is not var (id, offered))
        {
            html.Write($">");
            return;
        }

        html.Write($" list=\"{id}\"><datalist id=\"{id}\">");
        foreach (string each in offered)
            html.Write($"<option value=\"{each}\"></option>");
        html.Write($"</datalist>");
    }
}
