namespace Moldau.Web.Markup;

/// <summary>Defines how the button of an action stands out.</summary>
internal enum Emphasis
{
    None,
    Primary,
    Danger,
}

/// <summary>Writes the buttons beside the title of a page. Their dialogs are popovers, which need no script.</summary>
internal sealed class ActionBar(Html html)
{
    private int dialogs;

    /// <summary>Writes a button that leads to another page.</summary>
    public void Link(string label, string address, Emphasis emphasis = Emphasis.None) =>
        html.Write($"<a class=\"button {ClassOf(emphasis)}\" href=\"{address}\">{label}</a>");

    /// <summary>Writes a button that opens a dialog with what a function writes.</summary>
    public void Dialog(string label, Action write, Emphasis emphasis = Emphasis.None)
    {
        string id = $"dialog-{++dialogs}";
        html.Write(
            $"""
            <button class="{ClassOf(emphasis)}" popovertarget="{id}">{label}</button>
            <div id="{id}" popover role="dialog" aria-label="{label}"><h2>{label}</h2>
            <button class="close" popovertarget="{id}" aria-label="Close"></button>
            """
        );
        write();
        html.Write($"</div>");
    }

    /// <summary>Writes a button that opens a dialog with a form that changes something.</summary>
    /// <param name="label">The text of the button.</param>
    /// <param name="action">The address that the form is sent to.</param>
    /// <param name="subject">The hidden field that names what is changed; null for none.</param>
    /// <param name="writeFields">Writes the other fields, and the button that sends them.</param>
    /// <param name="emphasis">How the button stands out.</param>
    public void Form(
        string label,
        string action,
        (string Name, string Value)? subject,
        Action writeFields,
        Emphasis emphasis = Emphasis.None
    )
    {
        Dialog(label, WriteForm, emphasis);

        void WriteForm()
        {
            html.BeginForm(action);
            if (subject is var (name, value))
                html.Write($"<input type=\"hidden\" name=\"{name}\" value=\"{value}\">");
            writeFields();
            html.Write($"</form>");
        }
    }

    private static string ClassOf(Emphasis emphasis) =>
        emphasis switch
        {
            Emphasis.Primary => "primary",
            Emphasis.Danger => "danger",
            _ => "",
        };
}
