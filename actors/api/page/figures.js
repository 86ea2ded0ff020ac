// What each figure means, by the label of its table and the title of its column.

const kReceived = "Messages a second that were published, also by rules and bridges.";
const kSent = "Messages a second to subscribers, sinks and bridges. A message counts once for each of them.";
const kClients = "Connected now. The broker's own clients, for rules, sinks, bridges and this page, do not count.";
const kQos = {QoS: "0: at most once; 1: at least once; 2: exactly once."};
const kMessages = {...kQos, Size: "The size of the whole payload.", Received: "When the broker got it, in your time zone."};
const kFull = "When it will be full, if it goes on growing as it has lately.";
const kBusiest = {
  Messages: "The mean rate of publishes in the chosen time.",
  Bytes: "The mean rate of their payloads.",
  "Of all messages": "Its share of all publishes in that time.",
  "Of all bytes": "Its share of all payloads in that time.",
};
const kSinks = {
  In: "Messages a second that match its filter.",
  Done: "Messages a second that it has dealt with, whether they gave a row or not.",
  Lag: "The messages that wait for it, and the age of the oldest. They are safe on disk.",
  "No row": "Messages of which nothing was sent, because the statement gave no row or they had no number. Counted since it started on its node.",
  "Dead letters": "Messages on which the statement has failed, or that the target has refused. They are kept, and can be tried again.",
};

export const kFigures = {
  Overview: {
    Clients: kClients,
    Received: kReceived,
    Sent: kSent,
    Waiting: "Messages in persistent sessions, also those of bridges, and in work queues. Flows shows the lag of rules and sinks.",
    Retained: "Topics whose last retained message is kept for new subscribers.",
    Dropped: "Messages that a receiver should have got, but did not: it was too slow, a queue was full or purged, its session ended, they expired, or their publish was denied but acknowledged.",
    Denied: "Publishes and subscriptions for which a client had no right. Access lists them under Denials.",
    "Failed logins": "Connections that were refused for a wrong name, password or token.",
  },
  Nodes: {
    Clients: kClients, Received: kReceived, Sent: kSent,
    Leads: "The data is split into ranges, and one node leads each. The nodes should lead about equally many.",
    CPU: "100 % is one core.",
    Memory: "The resident memory of the process.",
  },
  Clients: {
    State: "A client that is away has a persistent session, which collects its messages.",
    Subscriptions: "The number of its topic filters.",
    Waiting: "Messages that are queued for it.",
  },
  Streams: {
    In: "Messages a second that it takes.",
    Messages: "All that it keeps now. Reading takes none away.",
    Size: "Its size, and the limit at which the oldest messages are erased.",
    "Goes back": "The age of its oldest message.",
    "No room": "Messages that it has refused or dropped, because its tenant or a disk was full.",
  },
  Queues: {
    In: "Messages a second that it takes.",
    Done: "Messages a second that its workers acknowledge.",
    Lag: "The messages that no worker has acknowledged yet, and the age of the oldest.",
    Workers: "The subscribers that take its messages now.",
    Dropped: "Messages that it has given up since it was made, by reason.",
  },
  Rules: kSinks,
  Sinks: kSinks,
  Bridges: {
    Out: "Messages a second to the other broker.",
    In: "Messages a second from the other broker.",
    Lag: "Messages that wait here for the other broker.",
    Dropped: "Messages that it could not pass on, in both directions, since it started on its node.",
  },
  Consumers: {Holds: "Messages that it has got, and not acknowledged yet.", "May hold": "The most that it gets before it must acknowledge one."},
  Budgets: {
    Budget: "A resource of a node that all tenants share.",
    Size: "How much of it the node may use.",
    Free: "How much of that is left.",
    Full: kFull,
  },
  "Largest shares": {
    Holds: "What the tenant uses of this budget.",
    Share: "The most that it may use now. It shrinks when other tenants need room.",
    Full: kFull,
  },
  "Largest holders": {"Of limit": "How near it is to its own limit."},
  "Busiest clients": kBusiest,
  "Busiest topics": kBusiest,
  "Most reconnects": {Connects: "In the chosen time. Many may mean a bad link, or two devices with one client id."},
  "HTTP API": {
    Waiting: "Requests that wait for their turn now.",
    "Refused as busy": "Requests that got no turn within 10 s.",
    "Closed for room": "Connections that were closed to admit newer ones.",
  },
  Backups: {Kept: "The number of backups in the node's directory."},
  Subscriptions: kQos,
  Receivers: kQos,
  ...Object.fromEntries(["Past", "Live", "Retained", "Waiting", "Held", "Published"].map((one) => [`${one} messages`, kMessages])),
};
