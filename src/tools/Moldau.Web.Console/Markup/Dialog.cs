namespace Moldau.Web.Markup;

/// <summary>Defines how a button stands out.</summary>
internal enum Emphasis
{
    None,
    Primary,
    Danger,
}

/// <summary>Writes modal dialogs. Their buttons open and close them with commands, which need no script.</summary>
internal static class Dialog
{
    /// <summary>Writes a button, and the dialog that it opens with what a function writes.</summary>
    public static void Write(Html html, string id, string title, Emphasis emphasis, Action write)
    {
        html.Write(
            $"""
            <button class="{ClassOf(emphasis)}" command="show-modal" commandfor="{id}">{title}</button>
            <dialog id="{id}" aria-label="{title}"><h2>{title}</h2>
            """
        );
        write();
        html.Write($"<button class=\"close\" command=\"close\" commandfor=\"{id}\" aria-label=\"Close\"></button></dialog>");
    }

    /// <summary>Writes the button with which a form closes its dialog.</summary>
    public static void WriteCancel(Html html, string id) =>
        html.Write($"<button type=\"button\" class=\"cancel\" command=\"close\" commandfor=\"{id}\">Cancel</button>");

    /// <summary>Returns the class of the style of a button.</summary>
    public static string ClassOf(Emphasis emphasis) =>
        emphasis switch
        {
            Emphasis.Primary => "primary",
            Emphasis.Danger => "danger",
            _ => "",
        };
}
