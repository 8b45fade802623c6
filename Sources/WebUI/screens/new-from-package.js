// A machine from another hypervisor. The page shows the result of the import before the pool makes anything.
import { html, useState } from "../base/preact.js";
import { part, request } from "../base/api.js";
import { arrival, now } from "../base/pool.js";
import { go, readRoute, setQuery } from "../base/route.js";
import { useSession } from "../base/session.js";
import { upload } from "../base/upload.js";
import { size } from "../base/words.js";
import { Button, Card, Facts, ProblemBox, useReading } from "../components/basics.js";
import { Check, Field } from "../components/dialog.js";
import { FileChoice, PACKAGE_FILES, UploadProgress, joined, plainName } from "../components/file-choice.js";
import { keepNotes } from "../components/guest-fields.js";
import { FIRMWARES, HardwareFields, SYSTEMS, hardwareWish } from "../components/hardware-fields.js";
import { Notes, networkOption, usable, useNetworks } from "../components/network-parts.js";

export function ImportForm() {}
