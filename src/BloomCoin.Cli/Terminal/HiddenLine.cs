using System.Text;

namespace BloomCoin.Cli.Terminal;

/// <summary>Reads a line from the keyboard without showing it, as passwords are typed.</summary>
internal static class HiddenLine
{
    public static string Read()
    {
        var line = new StringBuilder();
        while (Console.ReadKey(intercept: true) is { Key: not ConsoleKey.Enter } pressed)
        {
            if (pressed.Key == ConsoleKey.Backspace) line.Length = Math.Max(0, line.Length - 1);
            else if (pressed.KeyChar != '\0') line.Append(pressed.KeyChar);
        }

        return line.ToString();
    }
}
