using BloomCoin.Simulation;
using Spectre.Console;

// Redirected output has no window width, so tables get a fixed one.
if (Console.IsOutputRedirected) AnsiConsole.Profile.Width = 160;
return await new SimulateApp(AnsiConsole.Console, Console.Error, Console.IsErrorRedirected ? null : Console.Error).Run(args);
